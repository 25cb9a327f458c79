#include "sdk/client/retransmission_timer.hpp"

#include <algorithm>

namespace breakwater {

void RetransmissionTimer::start(Clock::time_point now) {
  if (!started_) started_ = last_sent_ = now;
}

// Karn's rule: a request that was answered only after a retransmission gives no sample; its wait measures this timer.
void RetransmissionTimer::stop(Clock::time_point now, bool was_broadcast) {
  const bool needed_retransmission = expiries_ > 0 && retransmitted_in_a_row_ > 0;
  if (started_ && !needed_retransmission) add_sample(std::min<Clock::duration>(now - *started_, kMaxFirstTimeout));

  if (!was_broadcast) retransmitted_in_a_row_ = 0;
  broadcasts_left_ = std::max(broadcasts_left_ - 1, 0);
  if (expiries_ > 0) {
    constexpr int kBroadcastSeconds[] = {0, 0, 1, 4, 16}, kMinRequestsPerSecond = 8;
    const int seconds =
        kBroadcastSeconds[std::min<std::size_t>(retransmitted_in_a_row_, std::size(kBroadcastSeconds) - 1)];
    broadcasts_until_ = now + std::chrono::seconds(seconds);
    broadcasts_left_ = kMinRequestsPerSecond * seconds;
  }

  started_.reset();
  expiries_ = early_retries_left_ = 0;
}

// If a request is late although all replicas have it, the group is slow, and broadcasts would only make it slower.
void RetransmissionTimer::back_off(Clock::time_point now, bool was_broadcast) {
  constexpr int kMaxDoublings = 3;
  retransmitted_in_a_row_ = was_broadcast ? 0 : retransmitted_in_a_row_ + 1;
  if (is_early()) --early_retries_left_;
  else expiries_ = std::min(expiries_ + 1, kMaxDoublings);
  last_sent_ = now;
}

void RetransmissionTimer::limit_back_off() { expiries_ = std::min(expiries_, 1); }

void RetransmissionTimer::forget_leader(Clock::time_point now) {
  if (started_) started_ = now;
  expiries_ = early_retries_left_ = retransmitted_in_a_row_ = broadcasts_left_ = 0;
  broadcasts_until_ = {};
}

void RetransmissionTimer::retry_early(Clock::time_point now) {
  constexpr int kEarlyRetries = 3;
  last_sent_ = now;
  expiries_ = 0;
  early_retries_left_ = kEarlyRetries;
}

// Under a steady load the deviation tends to zero, so the timeout is at least twice the mean.
RetransmissionTimer::Clock::duration RetransmissionTimer::length() const {
  if (is_early()) return kMinTimeout / (1 << early_retries_left_);
  const auto first =
      std::clamp<Clock::duration>(mean_ + std::max(mean_, 4 * deviation_), kMinTimeout, kMaxFirstTimeout);
  return std::min<Clock::duration>(first * (1 << expiries_), 2 * kMaxFirstTimeout);
}

void RetransmissionTimer::add_sample(Clock::duration wait) {
  if (mean_ == Clock::duration::zero()) mean_ = wait;
  deviation_ += (std::chrono::abs(wait - mean_) - deviation_) / 4;
  mean_ += (wait - mean_) / 8;
}

}  // namespace breakwater
