// Does what a viewer of the dashboard asks for, to the real group. It exists only in a cluster with fault injection.
#pragma once

#include <deque>
#include <expected>
#include <thread>

#include "app/gateway/dashboard/event_buffer.hpp"
#include "sdk/config/cluster_dir.hpp"

namespace breakwater::gateway {

// docs/dashboard.md lists the actions.
struct FaultRequest {
  std::string action;
  ReplicaId replica;
  std::string strategy;
};
// Reads a hostile body. The error is a line that JSON need not escape.
std::expected<FaultRequest, std::string> parse_fault_request(const std::string& body);

// A JSON object with the strategies of each engine.
std::string strategies_json();

// It works on a thread of its own, and tells what happened as notes. `event buffer` must outlive it.
class FaultInjector {
 public:
  FaultInjector(ClusterDir cluster, EventBuffer& event_buffer);

  // Returns false if too many wishes wait. Any thread.
  bool ask(FaultRequest request);

 private:
  std::optional<FaultRequest> next();

  std::mutex mutex_;
  std::deque<FaultRequest> requests_;
  std::jthread thread_;
};

}  // namespace breakwater::gateway
