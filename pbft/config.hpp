// The settings of one PBFT replica, fixed at start.
#pragma once

#include <memory>

#include "crypto/incarnations.hpp"
#include "crypto/statement.hpp"
#include "replication/assert.hpp"
#include "replication/quorum.hpp"

namespace breakwater::pbft {

struct Config {
  Quorums quorums = Quorums::byzantine(4);
  ReplicaId self;
  Digest cluster;
  std::shared_ptr<const Incarnations> incarnations;  // for quorums.n replicas; grows as readmissions execute
  // The earliest incarnation of `self` whose promises the store holds. The replica must not sign for earlier ones.
  Incarnation remembered{0};
  // False when judging evidence. A replica that is behind does not know yet which incarnations no longer count, and
  // must not be convicted for that.
  bool judges_incarnations = true;
  // A restored group has forgotten which of the requests below this number it executed, so it orders none of them.
  RequestNumber lowest_request{0};

  std::uint64_t checkpoint_interval = 128;    // K, slots
  std::uint64_t log_window = 512;             // L, slots: a multiple of K, at least 2K, at most kMaxLogWindow
  std::uint64_t archive_retention = 1000000;  // decided slots kept
  std::uint32_t max_batch_requests = 64;
  std::uint32_t pipeline = 8;  // outstanding sequence numbers of a primary
  std::uint64_t tick_us = 10'000;
  std::uint64_t max_clock_skew_us = 5'000'000;
  // After a restart, the longest wait for peers to return statements of this replica that its store lacks. 0 turns the
  // check off.
  std::uint64_t recollection_ticks = 0;
  std::uint64_t view_change_timeout_ticks = 200;
  std::uint64_t view_change_timeout_cap_ticks = 3000;
  std::uint64_t status_interval_ticks = 10;  // while something is outstanding
  std::uint64_t idle_status_interval_ticks = 100;
  bool checks_all_invariants = kIsDebugBuild;  // if false, only the cheap ones

  ReplicaId primary_of(ViewNumber view) const { return ReplicaId(static_cast<std::uint32_t>(view.value % quorums.n)); }
  // The replica in its latest incarnation, or in the incarnation that votes on slot `n`.
  Signatory signatory(ReplicaId id) const { return {SignerRole::replica, id.value, incarnations->latest(id)}; }
  Signatory signatory(ReplicaId id, SequenceNumber n) const {
    return {SignerRole::replica, id.value, incarnations->at(id, n)};
  }
  // A replica of the group, in an incarnation that is known here.
  bool knows(const Signatory& signer) const {
    return signer.role == SignerRole::replica && signer.id < quorums.n &&
           incarnations->knows(ReplicaId(signer.id), signer.incarnation);
  }
  bool votes_on(const Signatory& signer, SequenceNumber n) const;
  // Does its view-change from `low`, or its new-view from `low` = `min_s`, count in a view change from `min_s`?
  bool asks(const Signatory& signer, SequenceNumber low, SequenceNumber min_s) const;
  bool is_checkpoint(SequenceNumber n) const { return n.value != 0 && n.value % checkpoint_interval == 0; }
};

}  // namespace breakwater::pbft
