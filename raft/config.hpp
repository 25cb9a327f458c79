// The settings of one Raft replica, fixed at start.
#pragma once

#include "core/assert.hpp"
#include "core/ids.hpp"
#include "core/quorum.hpp"

namespace breakwater::raft {

struct Config {
  Quorums quorums = Quorums::crash(3);
  ReplicaId self;
  SequenceNumber base;  // the last slot of the previous configuration; in this configuration it counts as term 0

  std::uint64_t checkpoint_interval = 128;    // slots between checkpoints
  std::uint64_t log_window = 512;             // entries kept in memory behind the last checkpoint, for slow followers
  std::uint64_t archive_retention = 1000000;  // committed slots kept on disk
  std::uint64_t snapshot_lag = 16384;         // a follower this many slots behind gets a snapshot, not the slots
  std::uint32_t max_batch_requests = 64;
  std::uint32_t pipeline = 8;  // how many uncommitted entries a leader may have on a local network
  std::uint64_t tick_us = 10'000;
  // A follower that hears no leader for one to two timeouts asks for votes. A leader that hears no majority for one
  // timeout steps down.
  std::uint64_t election_timeout_ticks = 100;
  std::uint64_t heartbeat_ticks = 10;
  std::uint64_t max_clock_skew_us = 5'000'000;  // allowed between a leader's clock and a majority's (clocks.hpp)
  // A follower stops if its store lacks an entry that it has acknowledged. Off in simulations where replicas lie.
  bool detects_rollback = true;
  bool checks_all_invariants = kIsDebugBuild;  // if false, only the cheap ones

  bool is_member(ReplicaId id) const { return quorums.has(id); }
  bool is_checkpoint(SequenceNumber n) const { return n > base && n.value % checkpoint_interval == 0; }
};

}  // namespace breakwater::raft
