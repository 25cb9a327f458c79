#include "core/admission/penalty_meter.hpp"

#include <algorithm>

namespace breakwater {

namespace {
constexpr std::uint64_t kFullBucket = kPenaltyBurst * kPenaltyShare;  // the time that it needs to drain
constexpr std::uint64_t kMinBanNs = 100'000'000, kMaxBanNs = 5'000'000'000;

// The clock also runs while the process is suspended. No input costs more than this, even if it is full of signatures.
std::uint64_t highest_cost_of(std::size_t bytes) { return 500'000 + 1500 * bytes; }
}  // namespace

void PenaltyMeter::add(const Principal& principal, std::uint64_t cost, std::size_t bytes, std::uint64_t now) {
  if (!principal.is_replica) drain_clients(now);
  const std::uint64_t drained = principal.is_replica ? now : client_drain_clock_;
  const std::uint64_t sharing = principal.is_replica ? 1 : sharing_;
  Bucket& bucket = buckets_[principal];
  const bool was_banned =
      !principal.is_replica && bucket.banned_until > 0 && now < bucket.banned_until + kSmallBurstDurationNs;
  const std::uint64_t minimum = was_banned ? kFullBucket - kSmallPenaltyBurst * kPenaltyShare : 0;
  const std::uint64_t before = std::max(bucket.empty_at, drained + minimum) - drained;
  const std::uint64_t level =
      std::min(before + std::min(cost, highest_cost_of(bytes)) * kPenaltyShare, kFullBucket + kMaxBanNs / sharing);
  bucket.empty_at = drained + level;
  if (level > kFullBucket) bucket.banned_until = now + std::max((level - kFullBucket) * sharing, kMinBanNs);
}

void PenaltyMeter::forgive(const Principal& principal, std::uint64_t cost) {
  const auto bucket = buckets_.find(principal);
  if (bucket != buckets_.end()) bucket->second.empty_at -= std::min(bucket->second.empty_at, cost * kPenaltyShare);
}

bool PenaltyMeter::is_banned(const Principal& principal, std::uint64_t now) const {
  const auto bucket = buckets_.find(principal);
  return bucket != buckets_.end() && now < bucket->second.banned_until;
}

// All clients have one share between them. It drains the buckets that are not empty, each at the same rate.
void PenaltyMeter::drain_clients(std::uint64_t now) {
  if (now > drained_at_) client_drain_clock_ += (now - drained_at_) / sharing_;
  drained_at_ = std::max(drained_at_, now);
  if (now < count_again_at_) return;
  count_again_at_ = now + kMinBanNs;
  const auto shares = [&](const auto& b) { return !b.first.is_replica && b.second.empty_at > client_drain_clock_; };
  sharing_ = std::max<std::uint64_t>(1, std::ranges::count_if(buckets_, shares));
}

}  // namespace breakwater
