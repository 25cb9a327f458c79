// Queues the commands of a booking trace for sending.
#pragma once

#include <algorithm>
#include <list>
#include <string>
#include <unordered_set>
#include <vector>

#include "bench/live/booking_trace.hpp"
#include "booking/limits.hpp"

namespace breakwater {

// The commands of a booking trace that one client still has to send.
// The group may order concurrent requests in any way. So each command waits for the previous command of its booking;
// otherwise a cancelled booking could stay reserved. A command also waits while the commands in flight could use up
// kMaxExtraWork, the work that a client may cause in one slot. One thread.
class TraceQueue {
 public:
  struct Entry {
    std::size_t booking;  // a hash of the booking's id; a collision only causes a needless wait
    Bytes command;
    std::uint64_t work;  // its worst-case share of kMaxExtraWork
  };
  using Bundle = std::vector<Entry>;

  // Queues an event whose class has at most `suites` suites. In the worst case, the search for a free suite checks each
  // suite on each voyage, and the search for a stay that changes suites does so twice more.
  void push(const TraceEvent& event, std::uint32_t suites) {
    const std::uint64_t per_voyage = booking::kWorkPerVoyage + booking::kWorkPerSplitVoyage +
                                     3 * std::uint64_t{suites} / booking::kSearchStepsPerWork + 1;
    const std::uint64_t work =
        event.voyages.size() == 1 ? 0 : std::min<std::uint64_t>(event.voyages.size() * per_voyage, kMaxExtraWork);
    waiting_.push_back({std::hash<booking::BookingId>()(event.booking), booking::encode(event.command), work});
  }
  // Whether take(limit) would look at more commands than are queued.
  bool wants_more(std::size_t limit) const { return waiting_.size() < limit + kLookAhead; }
  // Returns up to `limit` commands that may be sent now, in trace order. The bundle is empty if all must wait.
  Bundle take(std::size_t limit) {
    Bundle bundle;
    bundle.reserve(std::min(limit, waiting_.size()));
    std::size_t skips_left = kLookAhead;
    for (auto next = waiting_.begin(); next != waiting_.end() && bundle.size() < limit && skips_left > 0;) {
      if (in_flight_.contains(next->booking)) {
        ++next, --skips_left;
        continue;
      }
      if (work_in_flight_ + next->work > kMaxExtraWork) break;
      work_in_flight_ += next->work;
      bundle.push_back(std::move(*next));
      next = waiting_.erase(next);
    }
    for (const Entry& entry : bundle) in_flight_.insert(entry.booking);
    return bundle;
  }
  // Call this when the bundle has its outcome or was given up.
  void done_with(const Bundle& bundle) {
    for (const Entry& entry : bundle) {
      in_flight_.erase(entry.booking);
      work_in_flight_ -= entry.work;
    }
  }

 private:
  static constexpr std::size_t kLookAhead = 1024;  // how far take() looks past waiting commands

  std::list<Entry> waiting_;
  std::unordered_set<std::size_t> in_flight_;
  std::uint64_t work_in_flight_ = 0;
};

}  // namespace breakwater
