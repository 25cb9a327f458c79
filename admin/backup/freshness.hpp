// Finds out whether an export of a store would be up to date.
//
// `group restore sign` refuses while old members answer. Answers of convicted members alone, fewer than a quorum, do
// not count. Such a member answers or stays silent as it likes. So its silence never showed that the group had stopped,
// and its answer does not show that the group runs. It can decide nothing without others, and each of those makes
// `sign` refuse, unless it is out of reach or lies too. A conviction comes from the signed configuration, or from
// evidence in the exports, which the restore verifies. So liars cannot make `sign` overlook a correct member.
//
// A liar that is not convicted looks like a correct member, so its answer counts. That delays a restore, but cannot
// prevent it: the refusal names the member, and the operators can shut it out. A liar's silence hides only itself. A
// quorum has at least f+1 correct members, and one that answers is enough.
//
// On a machine without a client's key, only a quorum shows, because an anonymous answer may come from anybody.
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
// Without a client's key, it can see only a quorum. It waits a few seconds at most. See docs/design/restore.md, "While
// old replicas run".
std::optional<std::string> who_still_answers(const ClusterDir& cluster, const std::set<ReplicaId>& convicted);

}  // namespace breakwater
