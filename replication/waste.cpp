#include "replication/waste.hpp"

#include <algorithm>

namespace breakwater {

namespace {
constexpr std::uint64_t kFullBucket = kWasteBurst * kWasteShare;  // the time that it needs to drain
constexpr std::uint64_t kShortestSilence = 100'000'000, kLongestSilence = 5'000'000'000;

// The clock also runs while the process is suspended. No input costs more than this, even if it is full of signatures.
std::uint64_t highest_cost_of(std::size_t bytes) { return 500'000 + 1500 * bytes; }
}  // namespace

void Waste::add(const Payer& payer, std::uint64_t cost, std::size_t bytes, std::uint64_t now) {
  Bucket& bucket = buckets_[payer];
  std::uint64_t level = std::max(bucket.empty_at, now) - now;
  // Clients that flood have one share between them. The others do not pay for that.
  const std::uint64_t sharing = !payer.is_replica && level > kFullBucket / 2 ? flooding_clients(now) : 1;
  level =
      std::min(level + std::min(cost, highest_cost_of(bytes)) * kWasteShare * sharing, kFullBucket + kLongestSilence);
  bucket.empty_at = now + level;
  if (level > kFullBucket) bucket.silent_until = now + std::max(level - kFullBucket, kShortestSilence);
}

void Waste::forgive(const Payer& payer, std::uint64_t cost) {
  const auto bucket = buckets_.find(payer);
  if (bucket != buckets_.end()) bucket->second.empty_at -= std::min(bucket->second.empty_at, cost * kWasteShare);
}

bool Waste::is_silenced(const Payer& payer, std::uint64_t now) const {
  const auto bucket = buckets_.find(payer);
  return bucket != buckets_.end() && now < bucket->second.silent_until;
}

std::uint64_t Waste::flooding_clients(std::uint64_t now) {
  if (now < count_again_at_) return flooding_;
  count_again_at_ = now + kShortestSilence;
  flooding_ = std::ranges::count_if(buckets_, [&](const auto& entry) {
    return !entry.first.is_replica && entry.second.empty_at > now + kFullBucket / 2;
  });
  return flooding_;
}

}  // namespace breakwater
