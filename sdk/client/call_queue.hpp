// CallQueue: what the library's Client does with its calls, as a state machine (docs/design/overload.md, "Overload").
#pragma once

#include <deque>
#include <list>

#include "breakwater/client.hpp"
#include "sdk/client/congestion_window.hpp"
#include "sdk/client/group_client.hpp"
#include "sdk/client/linger.hpp"
#include "sdk/client/load_shedder.hpp"

namespace breakwater {

// The code for a call that has got no answer in time: no_quorum or too_many_connections.
ErrorCode cause_of_silence(const GroupClient& client);

// Calls wait here, and go to a GroupClient in bundles: several calls in one request. A header command before a call's
// own commands carries its idempotency key and its deadline. One round of a driver is:
//
//   client.receive(now), client.drive(now)
//   take_answers(client, now), and pass each answer to its caller
//   while (send_bundle(client, now)) client.drive(now)
//
// It does no I/O, reads no clock, and never calls a caller's function. One thread at a time. A driver with several
// threads needs no lock around the GroupClient: what that calls back shares nothing with prepare(), add(),
// refuse_later() and bundle_due(). Call on_disconnected() when the GroupClient is gone, and before using another.
class CallQueue {
 public:
  using Clock = std::chrono::steady_clock;
  static constexpr std::chrono::milliseconds kMaxSleep{
      10};  // between two rounds, while calls wait for a quorum or a place
  // A client that has had no quorum for so long should check whether its key is still the right one.
  static constexpr std::chrono::seconds kReconnect{3};

  struct Options {
    std::chrono::milliseconds timeout;
    bool bundles = true;
    bool books = true;  // the group runs the booking service
  };
  explicit CallQueue(const Options& options) : options_(options) {}

  // One call, as Client::send() was given it.
  struct Attempt {
    std::vector<Bytes> commands;  // its header comes first, if it has one
    Call call;
    Client::Done done;
    Clock::time_point since{};
    Clock::duration time_limit{};  // from `since`
    bool has_header = false;
  };
  // An attempt that has ended. The driver calls `done` with `answer`.
  struct Ended {
    Ended(Attempt&& attempt, Client::Answer outcome);
    Client::Done done;
    Client::Answer answer;
  };

  // Starts the time of a new attempt. Returns false if it exceeds a limit, so that the replicas would refuse its whole
  // bundle. `wall_clock` is compared with the call's deadline. Any thread.
  bool prepare(Attempt& attempt, Clock::time_point now, std::chrono::system_clock::time_point wall_clock) const;
  // Takes a prepared attempt. Returns false, and leaves `attempt` as it is, if the client is overloaded.
  bool add(Attempt& attempt);
  // Answers `overloaded` within kMaxSleep, and not at once, so that a caller who retries at once cannot spin.
  void refuse_later(Attempt attempt) { refused_.push_back(std::move(attempt)); }

  // Returns the attempts that have ended since the last call: those with an outcome, and those that waited too long.
  std::vector<Ended> take_answers(GroupClient& client, Clock::time_point now);
  // Submits one bundle, if one is due and may go. Returns whether it did.
  bool send_bundle(GroupClient& client, Clock::time_point now);

  void on_connected(Clock::time_point now) { had_quorum_at_ = now; }
  // Ends the attempts that are in flight as `unknown`, and returns them.
  std::vector<Ended> on_disconnected(ErrorCode why, Clock::time_point now);
  // Ends the attempts that wait as `not_sent`, and returns them.
  std::vector<Ended> refuse_all(ErrorCode why);

  bool is_idle() const { return waiting_.empty() && refused_.empty() && !has_in_flight(); }
  bool has_in_flight() const { return !in_flight_.empty() || !ended_requests_.empty(); }
  std::size_t waiting() const { return waiting_.size(); }
  // Without a quorum, requests are not sent at all. Their callers then know for sure that nothing has happened.
  bool has_quorum(GroupClient& client, Clock::time_point now) const;
  Clock::time_point had_quorum_at() const { return had_quorum_at_; }
  // When the calls that wait should be sent, if the congestion window has room.
  Clock::time_point bundle_due() const;
  // The time until send_bundle() has work, rounded to milliseconds; kMaxSleep if no bundle can go.
  std::chrono::milliseconds time_to_bundle(Clock::time_point now) const;
  // When the next round is due, beside GroupClient::wake_time(). Valid after a whole round.
  Clock::time_point wake_time(GroupClient& client, Clock::time_point now) const;

 private:
  using Bundle = std::vector<Attempt>;
  // A request that has ended, as settle() must know it.
  struct EndedRequest {
    CongestionWindow::Sent sent;
    std::size_t calls;
    bool was_answered;
    Clock::duration latency;
    Bundle busy = {};  // the calls that must be sent again
  };

  Bundle take_bundle();
  void on_outcome(Bundle bundle, const CongestionWindow::Sent& sent, RequestOutcome outcome, const GroupClient& client);
  void settle(Clock::time_point now);
  void note_answer(const EndedRequest& request, bool is_last, Clock::time_point now);
  void probe_through_relay(GroupClient& client, Clock::time_point now);
  void refuse_late_calls(GroupClient& client, Clock::time_point now);
  void end_all(Bundle bundle, const Client::Answer& answer);

  const Options options_;
  std::deque<Attempt> waiting_;
  Bundle refused_;
  Linger linger_;
  LoadShedder shedder_;
  CongestionWindow window_{options_.bundles, options_.timeout};
  Clock::time_point had_quorum_at_, last_sent_, last_answered_, next_refusals_, next_probe_;
  std::optional<Clock::time_point> probe_answered_at_;

  // What the GroupClient's callbacks change.
  std::list<Bundle> in_flight_;
  std::vector<EndedRequest> ended_requests_;
  std::vector<Ended> ended_;
  bool is_probe_answered_ = false;
};

}  // namespace breakwater
