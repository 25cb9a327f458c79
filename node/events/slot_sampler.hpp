// Chooses the slots that a live replica traces.
#pragma once

#include <chrono>
#include <cstdint>
#include <utility>

namespace breakwater::events {

// It takes the first slots after a pause, so a person who types commands sees each of them. In a busy group it takes
// the first slot of each second, so the cost does not grow with the load. It goes by the proposed times, so all
// replicas choose the same slots. The replica's own clock only limits what a Byzantine primary can cause.
class SlotSampler {
 public:
  static constexpr std::chrono::milliseconds kPause{1000};
  static constexpr std::uint32_t kSlotsAfterPause = 8;

  // Call one of these two once for each slot, in the order of the proposals.
  bool takes(std::uint64_t proposed_ms, std::uint64_t now_ms) {
    const std::uint64_t previous_ms = std::exchange(proposed_ms_, proposed_ms);
    const bool follows_pause = proposed_ms >= previous_ms + kPause.count();
    if (follows_pause && now_ms - paused_at_ms_ >= kMinMsBetweenPauses) {
      paused_at_ms_ = now_ms;
      slots_left_ = kSlotsAfterPause;
    }
    const bool begins_second =
        proposed_ms / 1000 != previous_ms / 1000 && now_ms - taken_at_ms_ >= kMinMsBetweenSeconds;
    if (begins_second) taken_at_ms_ = now_ms;
    return spend_slot() || begins_second;
  }
  // An empty slot has no time. A Raft leader that equivocates sends one where the others get a batch.
  bool takes_empty() { return spend_slot(); }

 private:
  static constexpr std::uint64_t kMinMsBetweenPauses = 500, kMinMsBetweenSeconds = 50;

  bool spend_slot() {
    if (slots_left_ == 0) return false;
    --slots_left_;
    return true;
  }

  std::uint64_t proposed_ms_ = 0;                     // of the latest slot
  std::uint64_t paused_at_ms_ = 0, taken_at_ms_ = 0;  // on the replica's clock
  std::uint32_t slots_left_ = 0;
};

}  // namespace breakwater::events
