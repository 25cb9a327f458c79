// A histogram of latencies, with the same relative precision for a microsecond and for a minute.
#pragma once

#include <cstdint>
#include <vector>

namespace breakwater::bench {

// Log-linear, like Tene's HdrHistogram. Each power of two is cut into 1024 equal buckets, so a reported value is at
// most 1/1024 too high. No value is dropped. We store microseconds, but any whole number works. One thread.
class Histogram {
 public:
  void add(std::uint64_t value, std::uint64_t times = 1);
  void add(const Histogram& other);

  std::uint64_t count() const { return count_; }
  std::uint64_t max() const { return max_; }  // exact; 0 when empty
  // Finds the first bucket that, with those below it, holds at least the share `p` (0 to 1) of all values. Returns the
  // bucket's upper end, or max() if that is smaller. Returns 0 if the histogram is empty.
  std::uint64_t percentile(double p) const;

 private:
  std::vector<std::uint64_t> buckets_;  // as many as the highest value needs
  std::uint64_t count_ = 0, max_ = 0;
};

}  // namespace breakwater::bench
