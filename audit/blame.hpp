// Finds the replicas that provably caused each conflict of a fork, and counts the convicted members of each
// configuration against its fault bound.
#pragma once

#include "audit/audit.hpp"

namespace breakwater::audit {

// Fills in `guilty` for the report's conflicts in `period`, whose members must sign. It uses all that the stores hold
// about a conflict, and adds the evidence to `signatures`. An unrelated conviction does not count.
void blame(const Period& period, const std::vector<const Store*>& stores, Report& report, Signatures& signatures);

// Sets `report.accountability`: whether enough guilty replicas are known to explain each conflict. Call blame() first.
void account_for_conflicts(const AuditedGroup& group, Report& report);

// For each replica, the convictions that the evidence in its stores proves.
using HeldConvictions = std::map<ReplicaId, std::set<Signatures::Conviction>>;

// Fills `accused`, `accused_before`, `liars` and `fault_bound_exceeded` from the report's evidence and the chain.
// Returns true if the latest configuration has more convicted members than it tolerates.
bool count_convictions(const AuditedGroup& group, const HeldConvictions& held, Report& report);

// Counts `liars` as Byzantine too, although no store proves it. That may turn "safe" into "indeterminate". `report`
// must come from run_audit(), and have a chain.
void add_known_liars(Report& report, const std::set<ReplicaId>& liars);

}  // namespace breakwater::audit
