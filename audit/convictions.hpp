// Counts the convicted members of each configuration against its fault bound.
#pragma once

#include "audit/audit.hpp"

namespace breakwater::audit {

// For each replica, the convictions that the evidence in its stores proves.
using HeldConvictions = std::map<ReplicaId, std::set<Signatures::Conviction>>;

// Fills `accused`, `accused_before`, `liars` and `fault_bound_exceeded` from the report's evidence and the chain.
// Returns true if the latest configuration has more convicted members than it tolerates.
bool count_convictions(const AuditedGroup& group, const HeldConvictions& held, Report& report);

// Counts `liars` as Byzantine too, although no store proves it. That may turn "safe" into "indeterminate". `report`
// must come from run_audit(), and have a chain.
void add_known_liars(Report& report, const std::set<ReplicaId>& liars);

}  // namespace breakwater::audit
