// Reserves time for other clients after a slow slot.
#pragma once

#include <algorithm>
#include <cstdint>
#include <map>
#include <optional>

#include "core/admission/request_queue.hpp"

namespace breakwater {

// A slot with large requests or long commands is always slow. An equal time after it, the cooldown, belongs to the
// other clients. Otherwise a client that keeps sending such requests would take all the time. During a cooldown, as
// long as other clients are active, the primary proposes nothing from the queue for large requests (RequestQueue). So
// it may have nothing to propose, and its backups know that. A Raft leader does the same.
//
// A cooldown lasts as long as the slot took or, if that is longer, as long as the work of its commands takes: their
// answers are sent after the slot. One thread. Bounded by the number of open slots.
class Cooldown {
 public:
  struct Content {
    bool large;   // the batch has large requests
    bool others;  // the batch has requests from another queue
  };
  static Content content_of(const Batch& batch, const RequestQueue& requests) {
    return {std::ranges::any_of(batch.requests, [](const auto& r) { return RequestQueue::is_large(*r); }),
            !std::ranges::all_of(batch.requests, [&](const auto& r) { return requests.is_in_large_queue(*r); })};
  }
  void proposed(SequenceNumber slot, std::uint64_t tick, Content content) {
    if (content.others) last_other_request_tick_ = tick;
    open_[slot] = {tick, content.large};
  }
  // `extra_work` is the work of long commands (RequestQueue::took).
  void executed(SequenceNumber slot, std::uint64_t tick, std::uint64_t extra_work) {
    const auto own = open_.find(slot);
    if (own != open_.end() && (own->second.has_large || extra_work > 0)) {
      const std::uint64_t since = std::max(own->second.proposed, last_executed_);
      work_ += extra_work;
      const std::uint64_t took = std::max(tick - since, work_ / kWorkPerTick);
      work_ %= kWorkPerTick;
      end_ = std::min(std::max(end_, tick + 1) + took, tick + 1 + kLongest);
    }
    open_.erase(open_.begin(), open_.upper_bound(slot));
    last_executed_ = tick;
  }
  // Used to allow only one open slot with large requests at a time.
  bool has_large() const {
    return std::ranges::any_of(open_, [](const auto& slot) { return slot.second.has_large; });
  }
  bool lasts(std::uint64_t tick) const {
    return (has_large() || tick < end_) && last_other_request_tick_ && tick - *last_other_request_tick_ < kActiveTicks;
  }

 private:
  static constexpr std::uint64_t kWorkPerTick = 100 * kMinRequestWork;  // in units of work_of()
  static constexpr std::uint64_t kLongest = 20;                         // ticks; a liar must not stretch a cooldown
  static constexpr std::uint64_t kActiveTicks = 20;                     // ticks that others count as active

  struct Slot {
    std::uint64_t proposed;  // the tick
    bool has_large;
  };
  std::map<SequenceNumber, Slot> open_;  // not executed yet
  std::uint64_t last_executed_ = 0, end_ = 0;
  std::uint64_t work_ = 0;  // work that has not earned a cooldown yet; less than one tick's worth
  std::optional<std::uint64_t> last_other_request_tick_;
};

}  // namespace breakwater
