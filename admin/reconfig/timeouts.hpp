// Checks the timeouts of a planned configuration against the disk and network latencies that the replicas measure.
#pragma once

#include "admin/health/group_status.hpp"

namespace breakwater {

// Throws GroupCommandError if `next` has a timeout that is too short: such a group decides nothing, so it could not
// undo the change. Checks only new or lowered timeouts, so that a slow group can still make other changes.
void expect_timeouts_to_fit(const Configuration& present, const Configuration& next, const GroupStatus& status);

}  // namespace breakwater
