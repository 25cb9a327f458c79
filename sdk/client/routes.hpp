// Chooses which replicas get a request at first.
#pragma once

#include <chrono>

#include "sdk/client/route_monitor.hpp"

namespace breakwater {

enum class Route {
  alone,   // the primary or leader
  helped,  // the primary and f backups, which take turns
  all,
};

// The primary alone is cheapest. If that is not enough, sending to all is fastest, but each backup then checks and
// relays every request. That limits only a busy client, so only a busy client uses helpers. It compares them with the
// requests that it still sends to all. One thread.
class RouteSelector {
 public:
  using Clock = std::chrono::steady_clock;
  // A client is busy if it sent its last kCounted requests within kBusyTime. It then notices a far helper in a second.
  static constexpr std::uint32_t kCounted = 32, kMeasureEvery = 8;
  static constexpr std::chrono::milliseconds kBusyTime{250};

  // The caller must call record_outcome() when that request has finished. Raft's followers relay nothing, so they
  // cannot help.
  Route next(bool backups_relay, Clock::time_point now) {
    if (sent_++ % kCounted == 0) is_busy_ = now - std::exchange(counted_since_, now) < kBusyTime;
    if (primary_monitor_.should_use()) return Route::alone;
    const bool may_be_helped = backups_relay && is_busy_ && sent_ % kMeasureEvery != 0 && of_all_ > Clock::duration();
    return may_be_helped && helpers_monitor_.should_use() ? Route::helped : Route::all;
  }

  void record_outcome(Route route, RouteMonitor::Help help, Clock::duration latency) {
    if (route == Route::alone) primary_monitor_.record_outcome(help);
    if (route == Route::helped)
      helpers_monitor_.record_outcome(latency > 2 * of_all_ ? RouteMonitor::Help::needed : help);
    if (route == Route::all) of_all_ += of_all_ == Clock::duration() ? latency : (latency - of_all_) / 4;
  }

 private:
  RouteMonitor primary_monitor_, helpers_monitor_;
  Clock::duration of_all_{};  // the recent latency of requests that went to all; 0 before the first
  std::uint64_t sent_ = 0;
  Clock::time_point counted_since_;
  bool is_busy_ = false;
};

}  // namespace breakwater
