// Numbers and sends one client's requests, for callers that do not manage request numbers themselves.
#pragma once

#include <deque>

#include "sdk/client/client_proxy.hpp"
#include "sdk/client/number_source.hpp"

namespace breakwater {

// Before its first request, the session asks the group for the highest request number that it has executed, so a lost
// or restored counter does no harm. It asks again whenever a number turns out to be used. A request with a reused
// number has not run and never will, so the session silently retries it with the next number. A request whose number is
// too old for the group to remember may have run, so the caller gets the outcome `expired`.
//
// A request is queued here until the group has answered that question, while no number is available (NumberSource), and
// while the work in flight would exceed kCreditWindow. One thread. `client` and `numbers` must outlive the session.
class ClientSession {
 public:
  using Clock = ClientProxy::Clock;

  ClientSession(ClientProxy& client, NumberSource& numbers) : client_(client), numbers_(numbers) {
    client_.use_session(numbers_.session());
  }

  // `done` is called once, from drive() or ClientProxy::receive(); it may submit again. When a request was given up
  // before it was sent, its outcome has the number 0: it did not run.
  //
  // With `grace`, the commands must be whole calls. Each gets a deadline when the request leaves: `grace` after the end
  // of the timeout, or after kLongestDeadline if that is sooner. It counts from the group's own time, so it is right
  // even if this machine's clock is wrong, or agreed time is ahead.
  static constexpr std::chrono::seconds kLongestDeadline{45};
  void submit(std::vector<Bytes> commands, Clock::time_point now, Clock::duration timeout, ClientProxy::Done done,
              std::optional<Clock::duration> grace = {});
  // The latest deadline that a request has got in this way.
  AgreedTime latest_deadline() const { return latest_deadline_; }
  // Sends the requests that are ready and gives up those that timed out. It is cheap; call it every few milliseconds,
  // with ClientProxy::drive(). Returns a one-line error if it cannot take request numbers; the waiting requests then
  // end as not sent.
  std::expected<void, std::string> drive(Clock::time_point now);

  // Makes the session ask the group again before its next request. The group may have evicted an idle session.
  void forget_spent() { spent_.reset(); }

  // Requests without an outcome.
  std::size_t outstanding() const { return outstanding_; }

 private:
  struct Waiting {
    std::vector<Bytes> commands;
    Clock::time_point submitted, deadline;
    ClientProxy::Done done;
    std::uint64_t work;  // an upper bound on work_of() this request
    std::optional<Clock::duration> grace;
  };
  void ask_for_spent(Clock::time_point now);
  void give_up(Clock::time_point now, Clock::time_point latest_deadline);
  void set_deadlines(Waiting& request, Clock::time_point now);
  void send(RequestNumber number, Waiting waiting, Clock::time_point now);

  ClientProxy& client_;
  NumberSource& numbers_;
  std::deque<Waiting> waiting_;  // in sending order
  std::size_t outstanding_ = 0;
  std::uint64_t work_in_flight_ = 0;
  bool is_asking_ = false;  // asking the group which numbers are spent
  std::optional<RequestNumber> spent_;
  Clock::time_point first_question_, next_question_, answered_at_;
  AgreedTime time_of_answer_;  // the group's time at `answered_at_`
  AgreedTime latest_deadline_;
};

}  // namespace breakwater
