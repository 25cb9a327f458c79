// Finds out whether an export of a store would be up to date.
#pragma once

#include "sdk/config/cluster_dir.hpp"

namespace breakwater {

// What the group's replicas said at the time of an export. audit::Origin explains the fields.
struct Freshness {
  SequenceNumber group_slot;
  bool is_live = false, is_cut_off = false;
};

// Asks the group for its progress, and also the replica `owner` if it `runs`. Waits a few seconds at most. Call it
// before reading the store, or a busy group would always seem to be ahead. It learns less without a local client key.
Freshness ask_freshness(const ClusterDir& cluster, ReplicaId owner, bool runs);

// Says who answers, if that shows that the group may still run: a quorum, or any member that is not `convicted`.
// Without a client's key, it can see only a quorum. It waits a few seconds at most. See docs/protocol.md, "While old
// replicas run".
std::optional<std::string> who_still_answers(const ClusterDir& cluster, const std::set<ReplicaId>& convicted);

}  // namespace breakwater
