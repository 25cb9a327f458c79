// Asks the replicas for their events and their status, but only while somebody looks at the dashboard.
#pragma once

#include <thread>

#include "app/gateway/dashboard/event_buffer.hpp"
#include "sdk/config/cluster_dir.hpp"

namespace breakwater::gateway {

// It has a thread of its own. `event_buffer` must outlive it.
class StatusPoller {
 public:
  static constexpr std::chrono::milliseconds kPollInterval{500};
  static constexpr std::chrono::seconds kDownTimeout{2};  // after this, a replica counts as down

  StatusPoller(ClusterDir cluster, EventBuffer& event_buffer);

 private:
  std::jthread thread_;
};

}  // namespace breakwater::gateway
