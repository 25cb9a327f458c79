// The result of `status`: the state of a group, as a table and as JSON.
#pragma once

#include "admin/health/diagnosis.hpp"
#include "cli/output/output.hpp"

namespace breakwater::cli {

// Returns the verdict and its summary, as in "healthy: …". Every other verdict is in capitals.
std::string verdict_line(const Diagnosis& diagnosis);

CommandResult status_result(const HealthCheck& health_check, const Diagnosis& diagnosis);

}  // namespace breakwater::cli
