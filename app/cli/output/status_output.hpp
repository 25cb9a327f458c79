// The state of a group, as a table and as JSON.
#pragma once

#include <ostream>

#include "app/admin/health/group_status.hpp"
#include "app/cli/output/output.hpp"

namespace breakwater::cli {

// The caller has moved `cluster` to the configuration that `group` is about.
void print_status(std::ostream& out, const ClusterDir& cluster, const GroupStatus& group);
Json status_json(const ClusterDir& cluster, const GroupStatus& group);

}  // namespace breakwater::cli
