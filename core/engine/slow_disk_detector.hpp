// Tells a replica that its disk is far slower than those of a quorum. `doctor` reports that, and a Raft leader hands
// over (docs/design/raft.md, "A slow leader").
#pragma once

#include <cstdint>
#include <map>

#include "core/ids.hpp"

namespace breakwater {

// A sync is slow only in comparison with a whole quorum of other replicas. That quorum holds correct ones, so Byzantine
// peers cannot make a disk look slow. All times are in microseconds. For one configuration. One thread.
class SlowDiskDetector {
 public:
  explicit SlowDiskDetector(std::uint32_t quorum = 1) : quorum_(quorum) {}

  // Records how long a synced transaction of this replica took.
  void synced(std::uint64_t us);
  // Records the last_sync() that another member has reported.
  void heard(ReplicaId peer, std::uint64_t us) { peers_[peer] = us; }

  std::uint64_t last_sync() const { return last_sync_; }  // how long the last sync took; 0 before the first
  // Becomes true after about 3 s of slow syncs, and at least eight of them. Eight normal syncs make it false again.
  bool is_slow() const { return is_slow_; }

 private:
  std::uint32_t quorum_;
  std::map<ReplicaId, std::uint64_t> peers_;
  std::uint64_t last_sync_ = 0, slow_time_ = 0;
  bool is_slow_ = false;
};

}  // namespace breakwater
