// Load shedding: decides when an overloaded client refuses new calls (docs/design/overload.md, "Overload").
//
// It estimates the wait, because CoDel would refuse a call only after it has waited, and would take a failover for an
// overload.
#pragma once

#include <algorithm>
#include <chrono>
#include <deque>
#include <optional>

namespace breakwater {

// As in PIE (RFC 8033), a new call's wait is estimated from the queue's length and the rate of answers. The client is
// overloaded if it had a standing queue for several intervals, in which calls came faster than answers. So a single
// burst is no overload, and neither are callers that each wait for their answer. Not thread-safe.
class LoadShedder {
 public:
  using Clock = std::chrono::steady_clock;
  static constexpr std::chrono::milliseconds kTargetWait{500};

  // What the client's queue does when an answer comes.
  enum class Queue : std::uint8_t {
    flows,       // no call waits for room in the congestion window
    slow_start,  // calls wait, but the window still grows fast
    stands,      // calls wait, and the window has stopped growing fast: a standing queue
  };

  // How long an admitted call may wait to be sent. A call sent just before its `time_limit` would cost the group work,
  // and still time out. Under overload, the limit is lower, which clears the backlog from before the first refusal.
  Clock::duration longest_wait(Clock::duration time_limit) const {
    return time_per_call_ ? std::min<Clock::duration>(time_limit / 2, 2 * kTargetWait) : time_limit * 3 / 4;
  }

  // Counts a new call, and says whether it may wait behind `waiting` others. It must end within `time_limit`.
  bool admits(std::size_t waiting, Clock::duration time_limit) {
    ++current_.offered;
    if (!time_per_call_) return true;
    return *time_per_call_ * static_cast<Clock::rep>(waiting) <= std::min<Clock::duration>(time_limit / 4, kTargetWait);
  }

  // Notes that a request, sent at `sent`, has completed `calls` calls.
  void answered(std::size_t calls, Clock::time_point sent, Queue queue, Clock::time_point now) {
    current_.answered += calls;
    has_stood_ |= queue == Queue::stands;
    has_waited_ |= queue != Queue::flows;
    if (sent < begun_ || now < begun_ + kMinInterval) return;

    current_.length = now - begun_;
    if (!has_waited_) intervals_.clear();
    if (has_stood_) intervals_.push_back(current_);
    if (intervals_.size() > kMaxIntervals) intervals_.pop_front();
    time_per_call_ = estimate_time_per_call();
    current_ = {};
    has_stood_ = has_waited_ = false;
    begun_ = now;
  }

 private:
  static constexpr std::chrono::milliseconds kMinInterval{50};
  static constexpr std::size_t kMinIntervals = 3, kMaxIntervals = 8;

  // An interval lasts at least a round trip, and ends with an answer. So a pause of the group falls into one interval.
  struct Interval {
    std::size_t offered = 0, answered = 0;  // numbers of calls; `offered` includes the refused ones
    Clock::duration length{};
  };

  // Returns nothing unless the client is overloaded. Leaves out the longest interval, because a pause or a failover
  // says nothing about the capacity.
  std::optional<Clock::duration> estimate_time_per_call() const {
    if (intervals_.size() < kMinIntervals) return std::nullopt;
    const Interval& longest = *std::ranges::max_element(intervals_, {}, &Interval::length);
    Interval sum;
    std::size_t growing = 0;
    for (const Interval& one : intervals_) {
      if (&one == &longest) continue;
      sum = {sum.offered + one.offered, sum.answered + one.answered, sum.length + one.length};
      growing += one.offered > one.answered ? 1 : 0;
    }
    const bool keeps_growing = 2 * growing >= intervals_.size() && 10 * sum.offered > 11 * sum.answered;
    if (!keeps_growing || sum.answered == 0) return std::nullopt;
    return sum.length / static_cast<Clock::rep>(sum.answered);
  }

  std::deque<Interval> intervals_;  // the latest intervals with a standing queue, since calls last had no wait
  Interval current_;
  Clock::time_point begun_;                       // of `current_`
  bool has_waited_ = false, has_stood_ = false;   // in `current_`
  std::optional<Clock::duration> time_per_call_;  // set while the client is overloaded
};

}  // namespace breakwater
