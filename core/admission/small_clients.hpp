// Clients that wait for an answer before they ask again.
#pragma once

#include <algorithm>
#include <array>
#include <cstdint>
#include <map>

#include "core/ids.hpp"

namespace breakwater {

// Small clients have few requests (RequestQueue). While other clients have many, a primary opens each slot only when
// most small clients have asked again, because a client that misses a slot waits for two. This class counts requests,
// not clients. One thread.
class SmallClients {
 public:
  // `slot` takes this many requests of small clients: all that wait, unless there are very many.
  void proposed(SequenceNumber slot, std::size_t requests) {
    in_slot_[slot] = requests;
    lately_[slot.value % lately_.size()] = requests;
    arrived_ = expected_ = 0;
    if (slots_without_waiting_ > 0) --slots_without_waiting_;
  }
  void answered(SequenceNumber slot, std::uint64_t tick) {
    const auto answered = in_slot_.find(slot);
    if (answered != in_slot_.end()) expected_ = arrived_ + answered->second;
    in_slot_.erase(in_slot_.begin(), in_slot_.upper_bound(slot));
    answered_at_ = tick;
  }
  void asked() { ++arrived_; }
  // If the clients do not ask again at once, stop waiting for them, both now and in the next slots.
  void tick(std::uint64_t now) {
    if (!should_wait() || now < answered_at_ + kTimeoutTicks) return;
    slots_without_waiting_ = kSlotsWithoutWaiting;
  }

  bool should_wait() const { return slots_without_waiting_ == 0 && arrived_ < expected_ - expected_ / 4; }
  // The most requests that small clients had in any recent slot.
  std::size_t lately() const { return *std::ranges::max_element(lately_); }

 private:
  static constexpr std::uint64_t kTimeoutTicks = 2;  // ticks; so at least one whole tick passes
  static constexpr int kSlotsWithoutWaiting = 16;

  std::map<SequenceNumber, std::size_t> in_slot_;  // for slots that are not answered yet
  std::array<std::size_t, 4> lately_{};
  std::size_t arrived_ = 0, expected_ = 0;
  std::uint64_t answered_at_ = 0;
  int slots_without_waiting_ = 0;
};

}  // namespace breakwater
