// Does what a viewer of the dashboard asks for, to the real group. It exists only in a cluster with fault injection.
#pragma once

#include <atomic>
#include <deque>
#include <expected>
#include <thread>

#include "gateway/dashboard/event_buffer.hpp"
#include "gateway/http/json.hpp"
#include "sdk/config/cluster_dir.hpp"

namespace breakwater::gateway {

// docs/dashboard.md lists the actions.
struct FaultRequest {
  std::string action;
  ReplicaId replica;
  std::string strategy;
};
// Reads a hostile body. The error is one line.
std::expected<FaultRequest, std::string> parse_fault_request(const std::string& body);

// A JSON array with the `name`, `summary`, `option` and `engines` of each strategy.
Json strategies_json();

// It works on a thread of its own, and reports what happened as "note" events. `event_buffer` must outlive it.
class FaultInjector {
 public:
  FaultInjector(ClusterDir cluster, EventBuffer& event_buffer);

  // Returns false if too many requests wait. A reset cancels those that wait. Any thread.
  bool ask(FaultRequest request);
  // True until all requests are done. A load does not count. Any thread.
  bool is_busy() const { return is_busy_; }

 private:
  std::optional<FaultRequest> next(bool is_changing);

  std::mutex mutex_;
  std::deque<FaultRequest> requests_;
  std::atomic<bool> is_busy_ = false;
  std::jthread thread_;
};

}  // namespace breakwater::gateway
