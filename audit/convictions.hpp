// Counts the convicted members of each configuration against its fault bound.
#pragma once

#include "audit/audit.hpp"

namespace breakwater::audit {

// What the evidence in each replica's stores proves.
using HeldConvictions = std::map<ReplicaId, std::set<Signatures::Conviction>>;

// Fills `accused`, `accused_before`, `liars` and `fault_bound_exceeded` from the report's evidence and the chain.
// Returns true if the latest configuration has more convicted members than it tolerates.
bool count_convictions(const AuditedGroup& group, const HeldConvictions& held, Report& report);

// Also counts these members as Byzantine, although no store proves it. That may turn "safe" into "indeterminate". The
// caller guarantees a finished report with a chain.
void add_known_liars(Report& report, const std::set<ReplicaId>& liars);

}  // namespace breakwater::audit
