// How long a replica waits for a primary.
#pragma once

#include <cstdint>
#include <vector>

#include "core/admission/request_queue.hpp"
#include "pbft/config.hpp"

namespace breakwater::pbft {

// The shortest timeout over distance. A request needs up to three round trips, and so does a view change.
inline constexpr int kRoundTripsPerTimeout = 8;

// The timeout doubles with each view that fails. It halves with each round in which every waiting client is served.
// So it never shrinks while one client starves. The argument is in docs/protocol.md, "Why no client starves".
// Time is in ticks of the request clock. One thread.
class BackOff {
 public:
  explicit BackOff(const Config& config)
      : shortest_(config.view_change_timeout_ticks),
        longest_(config.view_change_timeout_cap_ticks),
        ticks_to_ask_again_(kAskAgainUs / config.tick_us),
        timeout_(shortest_) {}

  void follow(std::uint64_t round_trip) { latency_floor_ = std::min(kRoundTripsPerTimeout * round_trip, longest_); }
  std::uint64_t timeout() const { return std::max(timeout_, latency_floor_); }
  // After a failure, the next view gets one whole timeout before its primary's turn starts to run out.
  bool is_in_grace_period(std::uint64_t now) const { return timeout_ > shortest_ && needs_more_time(now); }

  void enter_view(const RequestQueue& requests, std::uint64_t now);
  void tick_in_view(const RequestQueue& requests, std::uint64_t now);
  // State transfer empties the queue. That serves nobody, so the round stays open until clients have asked again.
  void queue_was_cleared(std::uint64_t now) { awaiting_retries_until_ = now + ticks_to_ask_again_; }
  // `has_failed`: the view never began here, or this replica blames its primary. A view that others end too early
  // counts as failed too.
  void leave_view(bool has_failed, std::uint64_t now);

 private:
  static constexpr std::uint64_t kAskAgainUs = 10'000'000;  // more than twice a client's longest pause

  bool needs_more_time(std::uint64_t now) const { return !round_.empty() && now - entered_at_ <= timeout(); }
  void forget_served(const RequestQueue& requests, std::uint64_t now);

  const std::uint64_t shortest_, longest_, ticks_to_ask_again_;
  std::uint64_t timeout_, latency_floor_ = 0;
  std::uint64_t entered_at_ = 0, awaiting_retries_until_ = 0;
  std::vector<RequestKey> round_;  // not yet served; at most one for each client
};

}  // namespace breakwater::pbft
