// Decides whether an audit may begin at a checkpoint. docs/audit.md, "Why a checkpoint can be trusted", has the proof.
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
