// Estimates the network round-trip time from this replica to a quorum.
#pragma once

#include <cstdint>
#include <deque>
#include <map>

#include "core/quorum.hpp"

namespace breakwater {

// A replica sends echoes, and its peers return them. Each peer counts with its shortest recent time, because longer
// times include queueing. The result leaves out the f slowest. So it lies between the times of two correct replicas,
// whatever f Byzantine peers do. Times are microseconds on a steady clock. One thread.
class RoundTripEstimator {
 public:
  static constexpr std::uint64_t kLongest = 1'000'000;  // the result is never more
  static constexpr std::uint64_t kRecent = 1'500'000, kSilence = 4'000'000;

  // The caller guarantees that `from` is a member.
  void returned(ReplicaId from, std::uint64_t sent, std::uint64_t now);
  // `others` is how many replicas are asked. Returns 0 if more than f of them are silent.
  std::uint64_t to_quorum(const Quorums& quorums, std::size_t others, std::uint64_t now) const;

 private:
  struct Sample {
    std::uint64_t at, took;
  };
  std::map<ReplicaId, std::deque<Sample>> samples_;  // never empty; each is newer and longer than the one before
};

}  // namespace breakwater
