#include "core/engine/slow_disk_detector.hpp"

#include <algorithm>

namespace breakwater {

void SlowDiskDetector::synced(std::uint64_t us) {
  constexpr std::uint64_t kToleratedUs = 25'000;
  // Long enough for the peers' reports to arrive when all disks become slow at once.
  constexpr std::uint64_t kSlowTimeUs = 3'200'000;
  last_sync_ = std::max<std::uint64_t>(us, 1);
  const auto is_far_faster = [&](const auto& peer) { return peer.second != 0 && peer.second < us / 4; };
  const bool was_slow = us > kToleratedUs && std::ranges::count_if(peers_, is_far_faster) >= quorum_;
  const std::uint64_t step = kSlowTimeUs / 8;  // the most that one sync counts, so that a single stall matters little
  slow_time_ =
      was_slow ? std::min(slow_time_ + std::min(us, step), kSlowTimeUs) : slow_time_ - std::min(slow_time_, step);
  is_slow_ = slow_time_ == kSlowTimeUs || (is_slow_ && slow_time_ > 0);
}

}  // namespace breakwater
