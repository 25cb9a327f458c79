// Finds out whether an export of a store would be up to date.
#pragma once

#include "sdk/config/cluster_dir.hpp"

namespace breakwater {

// See audit::Origin.
struct Freshness {
  SequenceNumber group_slot;
  bool is_live = false, is_cut_off = false;
};

// Asks the group, and the store's owner if that `runs`. It waits a few seconds at most. Call it before the store is
// read, or a busy group would always seem to be ahead. Without a client's key on this machine, it learns less.
Freshness ask_freshness(const ClusterDir& cluster, ReplicaId owner, bool runs);

// Whether any replica answers, or a quorum if this machine has no client's key. It waits a few seconds at most.
bool group_still_answers(const ClusterDir& cluster);

}  // namespace breakwater
