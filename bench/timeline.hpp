// Throughput over time, and what an attack did to it.
#pragma once

#include <chrono>
#include <optional>
#include <vector>

#include "bench/histogram.hpp"

namespace breakwater::bench {

// What was answered in each tenth of a second since a load began. One thread.
class Timeline {
 public:
  static constexpr std::chrono::milliseconds kBucket{100};
  static constexpr double kBucketSeconds = 0.1;

  static std::size_t bucket_at(std::chrono::microseconds since_begin);
  static std::size_t buckets_in(std::chrono::milliseconds time);  // whole buckets; at least one

  // Records an answer at this time. The request's latency counts once per command.
  void add(std::chrono::microseconds since_begin, std::uint64_t latency_us, std::uint64_t commands);
  // Ends the timeline at this time. Buckets without an answer count, but an incomplete bucket does not.
  void close(std::chrono::microseconds since_begin);

  std::size_t size() const { return buckets_.size(); }
  std::uint64_t commands(std::size_t bucket) const { return buckets_.at(bucket).count(); }
  // Both cover the buckets `first` to `end` - 1, which must exist. The throughput needs at least one bucket.
  double throughput_per_s(std::size_t first, std::size_t end) const;
  Histogram latency_us(std::size_t first, std::size_t end) const;

 private:
  std::vector<Histogram> buckets_;
};

// How an attack changed the throughput. Times are bucket indexes, and the threshold is half of the fault-free
// throughput. The throughput falls at the first bucket where both the bucket and the window that starts there are below
// the threshold. It is back at the next bucket where neither is below. So a stall shorter than half a window does not
// count as a fall (the latencies show it), and an equally short burst does not count as a recovery.
struct Impact {
  std::optional<std::size_t> fell_at, back_at;
  double throughput_per_s = 0;  // from the attack to the end
  Histogram latency_us;         // over the same period; commands unanswered at the end count with their wait so far
  // The settled figures start one window after the recovery, because that window clears the backlog. If the throughput
  // never fell, they start at the attack. They are empty if there was no recovery, or no complete window remains.
  std::optional<double> settled_per_s;          // the median of the windows
  std::optional<Histogram> settled_latency_us;  // as above
  std::size_t relapses = 0;                     // how many of these windows are below half
  std::vector<double> windows_per_s;            // each whole window from the attack on

  bool is_recovered() const { return !fell_at || back_at; }
  // The time from the fall to the recovery. Zero if the throughput never fell; nothing if it did not recover.
  std::optional<std::chrono::milliseconds> recovery() const;
};
// `attacked_at` must be before the end. `window` is in buckets. `waiting_us` holds how long the unanswered commands had
// waited at the end. Without it, a group that answers few commands would seem to have a good latency. If the throughput
// never falls, the settled figures leave out the first `unsettled` buckets.
Impact impact_of(const Timeline& timeline, std::size_t attacked_at, double fault_free_per_s, std::size_t window,
                 const Histogram& waiting_us, std::size_t unsettled = 0);

}  // namespace breakwater::bench
