// The state of a group, as a table and as JSON.
#pragma once

#include <ostream>

#include "admin/health/diagnosis.hpp"
#include "cli/output/output.hpp"

namespace breakwater::cli {

// "healthy: …", or another verdict in capitals.
std::string verdict_line(const Diagnosis& diagnosis);

void print_status(std::ostream& out, const HealthCheck& health_check, const Diagnosis& diagnosis);
Json status_json(const HealthCheck& health_check, const Diagnosis& diagnosis);

}  // namespace breakwater::cli
