// The settings of one PBFT replica, fixed at start.
#pragma once

#include <set>

#include "core/assert.hpp"
#include "core/quorum.hpp"
#include "crypto/statement.hpp"

namespace breakwater::pbft {

struct Config {
  Quorums quorums = Quorums::byzantine(4);
  ReplicaId self;
  Digest cluster;               // the digest that identifies this configuration
  std::optional<Digest> group;  // the group id that clients sign, if it differs from `cluster`
  SequenceNumber base;          // the last slot of the previous configuration; it counts as the first stable checkpoint
  std::set<ReplicaId> convicted;  // the members that the configuration records as Byzantine

  std::uint64_t checkpoint_interval = 128;    // K, slots
  std::uint64_t log_window = 512;             // L, slots: a multiple of K, at least 2K, at most kMaxLogWindow
  std::uint64_t archive_retention = 1000000;  // decided slots kept
  std::uint32_t max_batch_requests = 64;
  std::uint32_t pipeline = 8;  // how many undecided slots a primary may have on a local network
  std::uint64_t tick_us = 10'000;
  std::uint64_t max_clock_skew_us = 5'000'000;
  // After a restart, how long the replica waits for peers to show it statements that it signed but its store lacks,
  // which would mean that the store is an old copy. 0 turns the check off.
  std::uint64_t rollback_detection_ticks = 0;
  std::uint64_t view_change_timeout_ticks = 200;
  std::uint64_t view_change_timeout_cap_ticks = 3000;
  std::uint64_t primary_term_ticks = 2000;
  std::uint64_t status_interval_ticks = 10;  // between status messages, while work is outstanding
  std::uint64_t idle_status_interval_ticks = 100;
  std::uint64_t secret = 0;  // seeds the choice of which client signatures to check later; no peer may know it
  bool checks_all_invariants = kIsDebugBuild;  // if false, only the cheap ones

  const Digest& signed_by_clients() const { return group ? *group : cluster; }
  ReplicaId primary_of(ViewNumber view) const { return quorums.in_turn(view.value); }
  Signatory signatory(ReplicaId id) const { return {SignerRole::replica, id.value}; }
  bool knows(const Signatory& signer) const {
    const ReplicaId id(signer.id);
    return quorums.has(id) && signer == signatory(id);
  }
  bool is_checkpoint(SequenceNumber n) const { return n > base && n.value % checkpoint_interval == 0; }
};

}  // namespace breakwater::pbft
