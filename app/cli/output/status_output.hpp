// The state of a group, as a table and as JSON.
#pragma once

#include <ostream>

#include "app/cli/output/output.hpp"
#include "app/admin/health/group_status.hpp"

namespace breakwater::cli {

// The caller has moved `harbor` to the configuration that `group` is about.
void print_status(std::ostream& out, const Harbor& harbor, const GroupStatus& group);
Json status_json(const Harbor& harbor, const GroupStatus& group);

}  // namespace breakwater::cli
