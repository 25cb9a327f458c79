// When a client sends its requests again, and when it sends new ones to all replicas at once.
#pragma once

#include <chrono>
#include <optional>

namespace breakwater {

// One timer for a client's oldest request. Its length follows the times between answers, as in TCP (RFC 6298). So a
// group that is busy or distant gets each request once.
//
// A broadcast costs every backup a signature check. That pays only if the primary misses or ignores the client's
// requests. So new requests go to all replicas while the oldest is late, and for a growing time after several requests
// in a row were answered only when they were sent again. One thread.
class RetransmissionTimer {
 public:
  using Clock = std::chrono::steady_clock;

  // The first timeout lies between these. The shortest is longer than a checkpoint or a hand-over takes. The longest
  // bounds how long a primary that slows down step by step can hide a request from the backups.
  static constexpr std::chrono::milliseconds kMinTimeout{500}, kMaxFirstTimeout{2000};

  // Starts the timer, unless it runs. Only an answer stops it, so that a caller who gives each request up early still
  // reaches the backups.
  void start(Clock::time_point now);
  // Stops the timer when the oldest request has its outcome. `was_broadcast`: that request has gone to all replicas.
  void stop(Clock::time_point now, bool was_broadcast);

  Clock::time_point expiry() const { return started_ ? last_sent_ + length() : Clock::time_point::max(); }
  bool is_expired(Clock::time_point now) const { return now >= expiry(); }
  // The caller has sent its requests again, because the timer expired. The timeout doubles, up to twice
  // kMaxFirstTimeout. `was_broadcast` tells whether the oldest had gone to all replicas before.
  void back_off(Clock::time_point now, bool was_broadcast);
  // Call when all requests were given up. The next request inherits at most one doubling of the timeout.
  void limit_back_off();
  // Call when another replica leads. The time spent waiting for the old leader says nothing about the new one.
  void forget_leader(Clock::time_point now);
  // Makes the timer expire after 1/8, 1/4 and 1/2 of kMinTimeout. These early retries do not count as lateness.
  void retry_early(Clock::time_point now);
  bool is_early() const { return early_retries_left_ > 0; }

  // True if a new request should go to all replicas.
  bool wants_broadcast(Clock::time_point now) const {
    return expiries_ > 0 || now < broadcasts_until_ || broadcasts_left_ > 0;
  }

 private:
  Clock::duration length() const;
  void add_sample(Clock::duration wait);

  std::optional<Clock::time_point> started_;  // empty while the timer does not run
  Clock::time_point last_sent_;               // `started_`, or the last expiry
  int expiries_ = 0;                          // since `started_` or retry_early(), without the early ones
  int early_retries_left_ = 0;                // while there are any, `expiries_` is 0
  Clock::duration mean_{}, deviation_{};      // of the waits, as SRTT and RTTVAR in RFC 6298; zero at first
  int retransmitted_in_a_row_ = 0;            // requests that were late, and answered after one broadcast
  // New requests go to all replicas until both this time and this count run out. Time alone would pass while idle.
  Clock::time_point broadcasts_until_;
  int broadcasts_left_ = 0;
};

}  // namespace breakwater
