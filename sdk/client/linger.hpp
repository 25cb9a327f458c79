// Decides how long a client waits for more calls before it sends them as one request (docs/design/requests.md,
// "Lingering").
#pragma once

#include <algorithm>
#include <chrono>

namespace breakwater {

// Callers often call again when they get an answer. So the client waits for as many calls as were just answered, or
// else for as many as are in flight. It waits for at most half of the last request's latency. Not thread-safe.
class Linger {
 public:
  using Clock = std::chrono::steady_clock;
  static constexpr std::chrono::milliseconds kShortest{1}, kLongest{10};  // the bounds on that wait

  void sent(std::size_t calls) {
    in_flight_ += calls;
    answered_ = 0;
  }
  void answered(std::size_t calls, Clock::duration latency, Clock::time_point now) {
    in_flight_ -= calls;
    answered_ = (now < expected_until_ ? answered_ : 0) + calls;
    limit_ = std::clamp(std::chrono::floor<std::chrono::milliseconds>(latency / 2), kShortest, kLongest);
    expected_until_ = now + 2 * limit_;
  }
  // When to send `waiting` calls, of which the oldest came at `first`.
  Clock::time_point due(std::size_t waiting, Clock::time_point first) const {
    const std::size_t expected = answered_ > 0 && first < expected_until_ ? answered_ : in_flight_;
    return waiting >= expected ? first : first + limit_;
  }

 private:
  std::size_t in_flight_ = 0, answered_ = 0;
  Clock::duration limit_ = kLongest;
  Clock::time_point expected_until_;
};

}  // namespace breakwater
