// Decides whether an audit may begin at a checkpoint. docs/operate/audit.md, "Why a checkpoint can be trusted", says
// when.
//
// The claim is this: after `safe`, each member that is not convicted executed the slots `from` to `to` on the
// recomputed states.
//
// - The verdict needs an intact store of each such member, and `to` is at most the last slot of each. So each has
//   reached the checkpoint, or the verdict is `indeterminate`.
// - Each root in these stores is compared with the trusted root, and with the recomputed ones. A difference rules out
//   `safe`, even if more than f replicas have signed a false state.
// - A member that fetched a state executed only the slots after it, so the verdict begins after that state too.
// - The audit executes only slots that it has compared and, under PBFT, whose certificates hold. Equal slots on equal
//   states give equal results.
//
// A test tries to refute this in the simulator.
#pragma once

#include <map>

#include "audit/audited_group.hpp"

namespace breakwater::audit {

// The present stores of the members, as far as they can be read.
using MemberStores = std::map<ReplicaId, const Store*>;

// Returns the root of the group's state after checkpoint `n`, if one of these vouches for it:
// - cluster.toml, because a restored group began with that state;
// - a reconfiguration at that slot;
// - where replicas sign, the signatures of a quorum, which may be spread over the stores;
// - where they do not, the stores: all that have passed through that state hold the same root.
std::optional<Digest> trusted_root(const AuditedGroup& group, const MemberStores& stores, SequenceNumber n);

}  // namespace breakwater::audit
