// The replicas' reports in the text format of Prometheus. docs/operations/monitoring.md lists the metrics.
#pragma once

#include "admin/health/diagnosis.hpp"

namespace breakwater::gateway {

// A liar chooses the values of its own series. It cannot add a metric, break the format, or add many series.
std::string metrics_text(const HealthCheck& health_check);

}  // namespace breakwater::gateway
