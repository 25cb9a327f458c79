// How a flood of views or terms grows.
#pragma once

#include <algorithm>
#include <cstdint>
#include <optional>

namespace breakwater::adversary {

// Makes a fixed number of claims per tick. Each claim is a distance ahead of the current view. The distance grows by 1
// at first and by a tenth later, and starts again when it reaches its limit. One thread.
class FloodSchedule {
 public:
  void tick() { due_ = kPerTick; }
  // Returns nothing once all claims of this tick are made.
  std::optional<std::uint64_t> next() {
    if (due_ == 0) return std::nullopt;
    --due_;
    const std::uint64_t distance = distance_;
    distance_ = distance_ >= kFarthest ? 1 : std::min(kFarthest, distance_ + 1 + distance_ / 10);
    return distance;
  }

 private:
  static constexpr int kPerTick = 20;
  static constexpr std::uint64_t kFarthest = 1'000'000;
  int due_ = 0;
  std::uint64_t distance_ = 1;
};

}  // namespace breakwater::adversary
