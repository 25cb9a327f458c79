// Congestion control: limits how many commands a client has in flight (docs/design/overload.md, "Overload").
#pragma once

#include <algorithm>
#include <chrono>

#include "core/request.hpp"

namespace breakwater {

// Keeps the replicas' queues short, so that calls wait in the client, which can still refuse them. As in LEDBAT (RFC
// 6817), latency above the base (the lowest seen) counts as queueing delay. The window grows while that delay is below
// a target, and shrinks once per round trip while it is above. Sizes are in commands. Not thread-safe.
class CongestionWindow {
 public:
  using Clock = std::chrono::steady_clock;
  static constexpr std::size_t kMaxRequests = 128;
  static constexpr std::size_t kFirstLimit = std::size_t{4} * kMaxCommandsPerRequest;

  // What the window must know of a request when it ends.
  struct Sent {
    std::size_t size;
    Clock::time_point at;
    std::size_t in_flight;  // the commands in flight just after it was sent
  };

  // `bundles`: whether the client joins several calls into one request. `timeout` is the timeout of its calls.
  CongestionWindow(bool bundles, Clock::duration timeout)
      : min_request_size_(bundles ? kMaxCommandsPerRequest / 8 : kMaxCommandsPerRequest),
        min_limit_(bundles ? 2 * min_request_size_ : min_request_size_),
        max_limit_(kMaxRequests * min_request_size_),
        max_target_(std::max(timeout / 4, Clock::duration(1))) {}

  bool is_full() const { return in_flight_ >= limit_; }
  // True while the window grows fast, so that the answers do not show the group's capacity yet.
  bool is_in_slow_start() const { return is_in_slow_start_; }
  std::size_t max_commands_of_request() const { return std::min<std::size_t>(limit_, kMaxCommandsPerRequest); }

  Sent sent(std::size_t commands, Clock::time_point now) {
    const std::size_t size = std::max(commands, min_request_size_);
    in_flight_ += size;
    return {size, now, in_flight_};
  }

  void answered(const Sent& request, Clock::time_point now) {
    const Clock::duration latency = now - request.at;
    update_base_latency(latency);

    const std::chrono::duration<double> target = std::min(std::max(base_latency_, kTarget), max_target_);
    const double headroom = 1 - (latency - base_latency_) / target;
    if (headroom < 0) shrink(request, now);
    else grow(request, headroom);
    in_flight_ -= request.size;
  }

  // The request has ended without an answer.
  void lost(const Sent& request, Clock::time_point now) {
    shrink(request, now);
    in_flight_ -= request.size;
  }

 private:
  static constexpr Clock::duration kTarget = std::chrono::milliseconds(400);  // of queueing delay, on a fast network
  static constexpr double kSlowStartHeadroom = 0.875;  // the delay is below an eighth of the target

  // If latency stays high even with the smallest window, the group is slower or further away, so raise the base. Load
  // from other clients looks the same, so the base is bounded: otherwise clients would drive each other's base up.
  void update_base_latency(Clock::duration latency) {
    constexpr int kLateRounds = 8;
    if (late_rounds_ >= kLateRounds) base_latency_ = std::max(base_latency_, std::min(2 * kTarget, max_target_));
    base_latency_ = std::min(base_latency_, latency);
  }

  // A window that is not filled shows nothing about capacity, so it stays within twice what was used (RFC 7661).
  void grow(const Sent& request, double headroom) {
    const std::size_t used = std::max(in_flight_, request.in_flight);
    const std::size_t ceiling = std::min(std::max({2 * used, limit_, kFirstLimit}), max_limit_);
    limit_ = std::min(limit_ + static_cast<std::size_t>(headroom * static_cast<double>(request.size)), ceiling);
    is_in_slow_start_ = headroom > kSlowStartHeadroom && limit_ < max_limit_;
    late_rounds_ = 0;
  }

  void shrink(const Sent& request, Clock::time_point now) {
    is_in_slow_start_ = false;
    if (request.at < shrunk_at_) return;
    shrunk_at_ = now;
    if (limit_ == min_limit_) ++late_rounds_;
    limit_ = std::max(std::min(limit_, in_flight_) * 2 / 3, min_limit_);
  }

  std::size_t min_request_size_;  // a request counts as at least so many commands
  std::size_t min_limit_, max_limit_;
  Clock::duration max_target_;
  std::size_t limit_ = kFirstLimit;
  std::size_t in_flight_ = 0;  // the last request may take it beyond the limit
  Clock::duration base_latency_ = Clock::duration::max();
  Clock::time_point shrunk_at_;
  int late_rounds_ = 0;  // round trips in a row that were too slow even with the smallest window
  bool is_in_slow_start_ = true;
};

}  // namespace breakwater
