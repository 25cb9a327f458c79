// After a fork, finds the replicas that provably caused each conflict.
#pragma once

#include "audit/audit.hpp"

namespace breakwater::audit {

// Names the guilty replicas of the report's conflicts in `period`, whose members must sign. It uses everything that the
// stores hold about a conflict, and adds the evidence to `signatures`. An unrelated conviction does not make a replica
// guilty of this conflict.
void blame(const Period& period, const std::vector<const Store*>& stores, Report& report, Signatures& signatures);

// Says in the report whether the guilty replicas explain its conflicts. Call it after blame().
void account_for_conflicts(const AuditedGroup& group, Report& report);

}  // namespace breakwater::audit
