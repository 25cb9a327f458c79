// Says whether the proven liars explain the conflicts that an audit found.
#pragma once

#include "sdk/audit/audit.hpp"

namespace breakwater::audit {

// Returns the report's conflicts in the slots of one configuration.
std::span<Conflict> conflicts_in(const Period& period, Report& report);
// Sets the report's accountability. Call it after the blame.
void account_for_conflicts(const AuditedGroup& group, Report& report);

}  // namespace breakwater::audit
