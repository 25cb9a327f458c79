// Finds the stores of this machine whose volume may lose synced votes (docs/disk.md, "Volumes").
#pragma once

#include <vector>

#include "admin/health/diagnosis.hpp"

namespace breakwater {

// Returns one warning for each such replica. A warning changes no verdict: the group works until the power fails.
std::vector<Finding> unfit_volumes(const ClusterDir& cluster);

}  // namespace breakwater
