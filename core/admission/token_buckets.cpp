#include "core/admission/token_buckets.hpp"

#include <algorithm>

#include "core/mutant.hpp"

namespace breakwater {

InputWork InputWork::measured(std::size_t bytes, WorkMeter& meter, std::size_t answer_bytes) {
  const WorkMeter::Counts counts = meter.take();
  if (mutant(Mutant::priced_by_hand)) return {bytes, std::min<std::size_t>(counts.curve_operations, 1), answer_bytes};
  return {bytes, counts.curve_operations, answer_bytes, counts.cached_signatures};
}

std::int64_t InputWork::price() const {
  // A received byte costs 1.
  constexpr std::size_t kPerInput = 2000, kPerSignature = 50'000, kPerAnswerByte = 8, kPerCachedSignature = 1000;
  return static_cast<std::int64_t>(kPerInput + bytes + kPerSignature * signatures + kPerAnswerByte * answer_bytes +
                                   kPerCachedSignature * cached_signatures);
}

bool TokenBuckets::is_empty(const Principal& principal, Time now) const {
  const auto bucket = buckets_.find(principal);
  return bucket != buckets_.end() && bucket->second.full_at - now >= kRefillTime;
}

bool TokenBuckets::drain(const Principal& principal, Time tokens, Time now) {
  if (mutant(Mutant::bucket_not_drained)) return false;
  const Time limit = now + 2 * kRefillTime;
  Bucket& bucket = buckets_[principal];
  bucket.full_at = std::min(std::max(bucket.full_at, now) + kTimePerToken * tokens, limit);
  if (bucket.full_at < limit || now < bucket.reported_until) return false;
  bucket.reported_until = now + kRefillTime;
  return true;
}

void TokenBuckets::refill(const Principal& principal, Time tokens) {
  Time& full_at = buckets_[principal].full_at;
  full_at = std::max(Time{0}, full_at - kTimePerToken * tokens);
}

}  // namespace breakwater
