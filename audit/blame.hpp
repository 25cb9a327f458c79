// After a fork, finds the replicas that provably caused each conflict.
#pragma once

#include "audit/audit.hpp"

namespace breakwater::audit {

// Fills in `guilty` for the report's conflicts in `period`, whose members must sign. It uses all that the stores hold
// about a conflict, and adds the evidence to `signatures`. An unrelated conviction does not count.
void blame(const Period& period, const std::vector<const Store*>& stores, Report& report, Signatures& signatures);

// Sets `report.accountability`: whether enough guilty replicas are known to explain each conflict. Call blame() first.
void account_for_conflicts(const AuditedGroup& group, Report& report);

}  // namespace breakwater::audit
