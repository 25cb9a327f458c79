// Limits how much a client reads from each replica, so that a lying replica cannot keep it busy.
#pragma once

#include <chrono>
#include <cstdint>
#include <vector>

namespace breakwater {

// A client cannot tell how long its answers will be. But it needs each answer from f+1 replicas, and one of any f+1 is
// correct. So no replica needs to send much more than the one that sends the (f+1)-th most. At most f replicas ever
// have to wait, and their bytes are not lost. One thread.
class ReplyRateLimiter {
 public:
  using Clock = std::chrono::steady_clock;

  // `max_faulty` is f, and is less than `replicas`.
  ReplyRateLimiter(std::size_t replicas, std::size_t max_faulty) : max_faulty_(max_faulty), recent_(replicas) {}

  void read(std::size_t replica, std::uint64_t bytes) { recent_[replica] += bytes; }
  // Bytes count half as much after each second.
  void advance(Clock::time_point now);
  // How many more bytes the client may read from that replica now. `clients` share this process.
  std::uint64_t allowance(std::size_t replica, std::size_t clients) const;

 private:
  std::size_t max_faulty_;
  std::vector<std::uint64_t> recent_;
  Clock::time_point last_;
};

}  // namespace breakwater
