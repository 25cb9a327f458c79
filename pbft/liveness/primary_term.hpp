// Limits how long a primary leads.
#pragma once

#include <cstdint>
#include <deque>
#include <string_view>

#include "core/admission/request_queue.hpp"

namespace breakwater::pbft {

// A lying primary can be slow, or serve some clients badly, in more ways than any list of faults can cover. So while
// requests wait, no primary leads for longer than eight timeouts. Then the next replica takes over. Aardvark (Clement
// et al., NSDI '09) also changes its primaries regularly. A change takes only a moment.
//
// The same limit applies while a replica waits in a later view, because the group lacks its votes in earlier views.
// That does no harm in a view that has decided nothing. So a new group stays in its first view until all its hosts are
// up.
//
// Time is in ticks. One thread.
class PrimaryTerm {
 public:
  explicit PrimaryTerm(std::uint64_t timeout_ticks) : timeout_(timeout_ticks) {}

  // `now` is from the request clock. That clock slows down while this backup has much to execute, which a lying primary
  // can arrange. So the turn is measured by `passed`: the ticks since the last call, including those that this backup
  // was too busy for.
  void tick(const RequestQueue& requests, std::uint64_t now, std::uint64_t passed, bool follows,
            bool has_replica_in_later_view) {
    const bool do_requests_wait = do_any_wait(requests, now, passed);
    if (intervals_.empty() || intervals_.back().led >= timeout_) intervals_.emplace_back();
    const bool waits = follows && (do_requests_wait || has_replica_in_later_view);
    intervals_.back() += {passed, waits ? passed : 0, follows && do_requests_wait ? passed : 0};
    if (intervals_.back().led >= timeout_) evaluate();
  }
  void follow(std::uint64_t round_trip) { round_trip_ = round_trip; }
  bool is_over() const { return is_over_; }
  std::string_view why() const { return why_; }
  void begin() { *this = PrimaryTerm(timeout_); }

 private:
  struct Interval {  // lasts one timeout, or a little more
    std::uint64_t led = 0, waited = 0, for_requests = 0;
    void operator+=(const Interval& other) {
      led += other.led;
      waited += other.waited;
      for_requests += other.for_requests;
    }
  };
  struct Mark {
    std::uint64_t at, of_requests;  // one moment, on clock_ and on the request clock
  };

  // Evaluates a sliding window of the last eight timeouts.
  void evaluate() {
    Interval lately;
    std::size_t counted = 0;
    while (counted < intervals_.size() && lately.led < 8 * timeout_)
      lately += intervals_[intervals_.size() - ++counted];
    if (lately.led < 8 * timeout_) return;
    intervals_.erase(intervals_.begin(), intervals_.end() - static_cast<std::ptrdiff_t>(counted));
    is_over_ = lately.waited >= lately.led / 2;
    why_ = lately.for_requests >= lately.waited / 2 ? "requests wait, and it is the next one's turn"
                                                    : "a replica waits in a later view";
  }

  // Whether a request has waited longer than it takes to order one.
  bool do_any_wait(const RequestQueue& requests, std::uint64_t now, std::uint64_t passed) {
    const std::uint64_t long_time = timeout_ / 16 + 2 * round_trip_;
    clock_ += passed;
    marks_.push_back({clock_, now});
    while (marks_.size() > 1 && clock_ - marks_[1].at >= long_time) marks_.pop_front();
    const Mark& before = marks_.front();
    const bool is_waiting = clock_ - before.at >= long_time && requests.has_waited_since(before.of_requests);
    // A request that was here at the last tick has waited since then, even if it is gone now.
    const bool was_waiting = passed >= long_time && was_asked_;
    was_asked_ = requests.has_waited_since(now);
    return is_waiting || was_waiting;
  }

  std::uint64_t timeout_, round_trip_ = 0;
  std::deque<Interval> intervals_;  // the oldest first
  bool is_over_ = false;
  std::string_view why_;
  std::uint64_t clock_ = 0;
  std::deque<Mark> marks_;  // the oldest first
  bool was_asked_ = false;
};

}  // namespace breakwater::pbft
