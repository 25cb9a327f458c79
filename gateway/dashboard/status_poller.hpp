// Asks the replicas for their events and their status, but only while somebody looks at the dashboard.
#pragma once

#include <thread>

#include "gateway/dashboard/dashboard_plugin.hpp"
#include "gateway/dashboard/event_buffer.hpp"
#include "gateway/group_monitor.hpp"

namespace breakwater::gateway {

// Returns when `stop` is requested, so give it a thread of its own. Errors go to the log, and it tries again.
// `plugin` may be null.
void poll_status(const std::stop_token& stop, ClusterDir cluster, GroupMonitor& monitor, EventBuffer& event_buffer,
                 DashboardPlugin* plugin);

}  // namespace breakwater::gateway
