// Undoes all injected faults: the steps of `fault reset`.
#pragma once

#include "admin/reconfig/operator_session.hpp"
#include "node/program.hpp"

namespace breakwater {

// Starts the stopped replicas of this machine, restarts its mutants, ends all lies, and heals all links. Then it begins
// a new configuration, which replaces quarantined members, pardons the others, and is led by the first pardoned member.
// Returns the members that were convicted.
//
// The caller holds the ClusterLock, and has no store open. Throws UserError or GroupCommandError. It refuses a group
// that has forked, and then pardons nobody. After any error, it may be called again.
std::set<ReplicaId> reset_faults(OperatorSession& session, const Program& program);

}  // namespace breakwater
