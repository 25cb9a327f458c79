// Writes the replicas' status reports as Prometheus metrics. docs/operations/monitoring.md lists them.
#pragma once

#include "admin/health/diagnosis.hpp"

namespace breakwater::gateway {

// A Byzantine replica chooses its own series' values. It cannot add a metric, break the format, or add many series.
std::string metrics_text(const HealthCheck& health_check);

}  // namespace breakwater::gateway
