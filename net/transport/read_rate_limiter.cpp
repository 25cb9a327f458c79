#include "net/transport/read_rate_limiter.hpp"

#include <algorithm>
#include <utility>
#include <vector>

#include "core/mutant.hpp"

namespace breakwater {

namespace {
bool enforces_rate_limit() { return !mutant(Mutant::pace_not_kept); }
constexpr std::uint64_t kMaxPenalty = 2 * kPenalizedFramesBurst;  // bounds how long a client has to wait
}  // namespace

std::size_t ReadRateLimiter::arrived(const std::map<std::uint32_t, std::uint64_t>& bytes, Clock::time_point now) {
  for (const auto& [client, sent] : bytes) buckets_[client].bytes += sent;
  empty(std::chrono::duration<double>(now - std::exchange(last_, now)).count());
  std::uint64_t all = 0;
  for (const auto& [client, bucket] : buckets_) all += bucket.bytes;
  std::size_t slowed = 0;
  for (auto& [client, bucket] : buckets_) {
    const std::uint64_t factor = bucket.waits ? 2 : 1;
    const bool has_capacity = fits_send_budget(kReadBurstBytes, 0, factor * bucket.bytes, all);
    const bool waits = (!has_capacity || factor * bucket.penalty > kPenalizedFramesBurst) && enforces_rate_limit();
    if (waits && !bucket.waits) ++slowed;
    bucket.waits = waits;
  }
  return slowed;
}

void ReadRateLimiter::penalize(std::uint32_t client, std::uint64_t frames) {
  std::uint64_t& penalty = buckets_[client].penalty;
  penalty = std::min(penalty + frames, kMaxPenalty);
}

// Clients get equal shares of the total rate. The unused part of a share goes to the clients that need more.
void ReadRateLimiter::empty(double seconds) {
  const auto in_time = [&](std::uint64_t per_s) {
    return static_cast<std::uint64_t>(std::min(seconds, 60.0) * static_cast<double>(per_s));
  };
  std::vector<Bucket*> by_content;
  by_content.reserve(buckets_.size());
  for (auto& [client, bucket] : buckets_) by_content.push_back(&bucket);
  std::ranges::sort(by_content, {}, &Bucket::bytes);
  std::uint64_t left = in_time(kReadOfClientsPerS);
  for (std::size_t i = 0; i < by_content.size(); ++i) {
    const std::uint64_t share = std::min(left / (by_content.size() - i), in_time(kReadOfClientPerS));
    const std::uint64_t read = std::min(by_content[i]->bytes, share);
    by_content[i]->bytes -= read;
    left -= read;
  }
  for (auto& [client, bucket] : buckets_) bucket.penalty -= std::min(bucket.penalty, in_time(kPenalizedFramesPerS));
  std::erase_if(buckets_, [](const auto& entry) { return entry.second.bytes == 0 && entry.second.penalty == 0; });
}

bool ReadRateLimiter::has_max_penalty(std::uint32_t client) const {
  const auto bucket = buckets_.find(client);
  return bucket != buckets_.end() && bucket->second.penalty == kMaxPenalty;
}

bool ReadRateLimiter::is_throttled(std::uint32_t client) const {
  const auto bucket = buckets_.find(client);
  return bucket != buckets_.end() && bucket->second.waits;
}

}  // namespace breakwater
