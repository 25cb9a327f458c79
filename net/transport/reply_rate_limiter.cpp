#include "net/transport/reply_rate_limiter.hpp"

#include <algorithm>
#include <cmath>
#include <utility>

#include "core/admission/shares.hpp"

namespace breakwater {

void ReplyRateLimiter::advance(Clock::time_point now) {
  if (now - last_ < std::chrono::milliseconds(100)) return;
  const double left = std::exp2(-std::chrono::duration<double>(now - std::exchange(last_, now)).count());
  for (std::uint64_t& bytes : recent_) bytes = static_cast<std::uint64_t>(static_cast<double>(bytes) * left);
}

std::uint64_t ReplyRateLimiter::allowance(std::size_t replica, std::size_t clients) const {
  std::uint64_t of_correct = 0;  // the most that f+1 replicas have each sent
  for (const std::uint64_t bytes : recent_) {
    const auto as_much = std::ranges::count_if(recent_, [&](std::uint64_t other) { return other >= bytes; });
    if (std::cmp_greater(as_much, max_faulty_)) of_correct = std::max(of_correct, bytes);
  }
  const std::uint64_t limit = 2 * of_correct + std::max(kReplyBurstBytes / clients, kMinReplyBurstBytes);
  return limit - std::min(limit, recent_[replica]);
}

}  // namespace breakwater
