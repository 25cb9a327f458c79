// Checks the time limits of a planned configuration against what the replicas measure.
#pragma once

#include "admin/health/group_status.hpp"

namespace breakwater {

// A group whose limits are too short decides nothing, so it could not take the change back. Throws GroupCommandError if
// `next` brings such a limit. It checks only new or lower limits, so a slow group can still make other changes.
void expect_timeouts_to_fit(const Configuration& present, const Configuration& next, const GroupStatus& status);

}  // namespace breakwater
