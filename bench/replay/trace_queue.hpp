// Turns the lines of a booking trace into the requests of one desk, and counts their outcomes.
#pragma once

#include <deque>
#include <functional>
#include <map>

#include "bench/live/load.hpp"
#include "bench/replay/bookmark.hpp"
#include "bench/replay/own_bookings.hpp"

namespace breakwater {

// With a bookmark, the lines execute in the trace's order, and each at most once, also over several runs. Without one,
// only the lines of each booking keep their order. It does no I/O. One thread.
class TraceQueue {
 public:
  struct Options {
    ClientId desk;
    std::uint32_t bundle, outstanding;                        // the most lines in a request, and requests in flight
    std::function<std::uint32_t(const std::string&)> suites;  // the most that a class has on any voyage
  };
  // `lines` are indexes into the trace, in order; with a bookmark, all of them. `trace` and `totals` must outlive the
  // queue.
  TraceQueue(const Trace& trace, std::vector<std::uint32_t> lines, std::optional<Bookmark> bookmark, Options options,
             LoadTotals& totals);

  struct Request {
    std::uint64_t number;
    std::vector<Bytes> commands;
    bool has_calls;  // the commands are whole calls, which need a deadline; otherwise they only read
  };
  // Returns nothing while all further requests must wait for an answer.
  std::optional<Request> take();

  struct Answer {
    std::vector<Bytes> results;  // none if the group has not answered; the queue then stops
    bool was_sent = true;
    std::chrono::microseconds latency{};
  };
  // Takes the answers in any order. Throws UserError if the replay cannot go on.
  void on_answer(std::uint64_t number, const Answer& answer);

  bool is_complete() const { return is_ready() && noted_ == lines_.size() && calls_.empty(); }
  bool is_active() const { return !requests_.empty() || (!is_stopped_ && !is_complete()); }
  Bookmark::Progress before() const { return bookmark_ ? bookmark_->before() : Bookmark::Progress(); }
  // Ends the run. The lines in flight count as unknown, because they may still execute.
  void give_up();

 private:
  // Some lines that execute together or not at all. A call that has done nothing is sent again as it is.
  struct Call {
    enum class State : std::uint8_t { unsent, sent, executed };
    std::vector<Bytes> commands;       // the header, the lines, and the bookmark's move if it has one
    std::vector<std::uint32_t> lines;  // those among the commands
    std::uint64_t refused = 0;         // the lines that are not sent, because their booking is not the file's
    std::uint64_t work = 0;            // in the worst case
    State state = State::unsent;
    std::vector<Bytes> results = {};  // without the header's
    std::chrono::microseconds latency{};

    bool may_lack_work() const { return work > kMaxExtraWork / 2; }
    bool moves_bookmark() const { return commands.size() > 1 + lines.size(); }
  };
  struct SentRequest {
    std::size_t commands = 0;
    std::vector<Call*> calls = {};
    std::vector<std::uint32_t> look_ups = {};  // a request with neither is the bookmark's claim
    bool is_next = false;                      // all calls before its first have executed
  };

  bool is_ready() const { return !bookmark_ || bookmark_->is_claimed(); }
  Request send(SentRequest sent, std::vector<Bytes> commands);
  std::optional<Request> take_look_ups();
  void add_calls();
  Call make_call(std::size_t max_lines, std::uint64_t& voyages);
  std::uint64_t worst_work_of(const TraceEvent& event) const;
  std::optional<Request> take_unsent_calls();

  void on_claim(std::span<const Bytes> results);
  void on_calls(const SentRequest& sent, const Answer& answer);
  void settle();
  void count(const Call& call);

  const Trace& trace_;
  const std::vector<std::uint32_t> lines_;
  std::optional<Bookmark> bookmark_;
  const Options options_;
  LoadTotals& totals_;
  OwnBookings own_;

  std::size_t next_ = 0, next_look_up_ = 0;  // indexes into `lines_`
  std::size_t noted_ = 0;                    // the progress that the last call records
  std::deque<Call> calls_;                   // in order, until they and all earlier ones have executed
  std::map<std::uint64_t, SentRequest> requests_;
  std::uint64_t request_count_ = 0;
  bool is_stopped_ = false;
};

}  // namespace breakwater
