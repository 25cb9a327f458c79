// Whether it is enough to tell the replica that orders requests.
#pragma once

#include <algorithm>
#include <cstdint>
#include <utility>

namespace breakwater {

// It is while that one does its work: the others would only check and pass on what it has. But a liar that leaves a
// request lying until another replica passes it on costs the client a pause. So a client for which more than one
// request in 32 came to that tells all replicas at once, and tries from time to time, with one request, whether the one
// is enough. One thread.
class Confidence {
 public:
  // Requests that all are told of at once before it is tried again, twice as many each time, until it was enough for
  // long.
  static constexpr std::uint32_t kShortest = 128, kLongest = 4096;

  // For the next request. Each time that it is, judge() must follow.
  bool is_given() {
    if (told_at_once_ > 0) {
      --told_at_once_;
      return false;
    }
    return doubt_ < kMost - kMiss || !std::exchange(is_trying_, true);
  }
  // That request came to its end: without the help of the others?
  void judge(bool was_enough) {
    is_trying_ = false;
    if (was_enough) {
      if (doubt_ > 0 && --doubt_ == 0) next_ = kShortest;
    } else if (told_at_once_ == 0 && (doubt_ += kMiss) >= kMost) {
      doubt_ = kMost - kMiss;
      told_at_once_ = next_;
      next_ = std::min(2 * next_, kLongest);
    }
  }

 private:
  static constexpr std::uint32_t kMiss = 32, kMost = 4 * kMiss;  // a few may be a matter of chance

  std::uint32_t doubt_ = 0, told_at_once_ = 0, next_ = kShortest;
  bool is_trying_ = false;
};

}  // namespace breakwater
