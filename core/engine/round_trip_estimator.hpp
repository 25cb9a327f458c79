// Estimates the network round-trip time from this replica to a quorum.
#pragma once

#include <cstdint>
#include <deque>
#include <map>

#include "core/quorum.hpp"

namespace breakwater {

// A replica sends timestamped pings (echoes), and its peers return them. Each peer counts with its shortest recent
// time, because longer times include queueing. The result leaves out the f slowest. So it lies between the times of two
// correct replicas, whatever f Byzantine peers do. Times are microseconds on a steady clock. One thread.
class RoundTripEstimator {
 public:
  static constexpr std::uint64_t kLongest = 1'000'000;  // the upper limit of the result
  static constexpr std::uint64_t kRecent = 1'500'000, kSilence = 4'000'000;

  // Records that the member `from` has returned an echo that this replica sent at time `sent`.
  void returned(ReplicaId from, std::uint64_t sent, std::uint64_t now);
  // Returns the estimate. `others` is how many replicas get echoes. Returns 0 if more than f of them are silent.
  std::uint64_t to_quorum(const Quorums& quorums, std::size_t others, std::uint64_t now) const;

 private:
  struct Sample {
    std::uint64_t at, took;
  };
  std::map<ReplicaId, std::deque<Sample>> samples_;  // per peer, never empty; sorted by both `at` and `took`
};

}  // namespace breakwater
