// Decides whether it is enough to send a request only to the primary or leader.
#pragma once

#include <algorithm>
#include <cstdint>
#include <utility>

namespace breakwater {

// It is enough while the primary does its work: the backups would only check and forward a request that the primary
// already has. But a lying primary can delay the client by ignoring a request until a backup forwards it. If that
// happens to more than one request in 32, the client sends to some backups too. From time to time it tests the
// primary again with one request. The client monitors those backups in the same way, and then sends to all. One thread.
class RouteMonitor {
 public:
  // How many requests go to backups too before the next test. The number doubles each time, and is reset when the
  // primary has worked well for a long time.
  static constexpr std::uint32_t kShortest = 128, kLongest = 4096;

  // True if the next request should go only to the primary. The caller must then call record_outcome() for that
  // request.
  bool should_use() {
    if (bypass_left_ > 0) {
      --bypass_left_;
      return false;
    }
    return suspicion_ < kLimit - kMiss || !std::exchange(is_trying_, true);
  }
  enum class Help {
    none,     // the request went to no other replica
    unclear,  // it went to all, but the answer came so soon that it may have been on its way
    needed,
  };
  // Reports that the request has finished. A test must pass clearly: while a late test holds up the client's window,
  // the group falls idle, and then answers very soon.
  void record_outcome(Help help) {
    const bool was_test = std::exchange(is_trying_, false);
    if (bypass_left_ > 0) return;  // the request is older than the loss of confidence
    if (help == Help::none || (help == Help::unclear && !was_test)) {
      if (suspicion_ == 1) next_ = kShortest;
      if (suspicion_ > 0) --suspicion_;
    } else {
      suspicion_ += kMiss;
      if (suspicion_ < kLimit) return;
      suspicion_ = kLimit - kMiss;
      bypass_left_ = next_;
      next_ = std::min(2 * next_, kLongest);
    }
  }

 private:
  static constexpr std::uint32_t kMiss = 32, kLimit = 4 * kMiss;  // a few misses may be chance

  std::uint32_t suspicion_ = 0, bypass_left_ = 0, next_ = kShortest;
  bool is_trying_ = false;
};

}  // namespace breakwater
