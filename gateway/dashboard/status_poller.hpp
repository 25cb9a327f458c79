// Asks the replicas for their events and their status, but only while somebody looks at the dashboard.
#pragma once

#include <thread>

#include "gateway/dashboard/dashboard_plugin.hpp"
#include "gateway/dashboard/event_buffer.hpp"
#include "gateway/group_monitor.hpp"

namespace breakwater::gateway {

// Runs until `stop`, on a thread of its own. It logs errors and tries again. `plugin` is null without the lab.
void poll_status(const std::stop_token& stop, ClusterDir cluster, GroupMonitor& monitor, EventBuffer& event_buffer,
                 DashboardPlugin* plugin);

}  // namespace breakwater::gateway
