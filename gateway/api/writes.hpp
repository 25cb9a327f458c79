// The API's routes that send commands to the group: bookings, changes, cancellations, and the operator's commands.
#pragma once

#include "breakwater/client.hpp"
#include "gateway/api/read_replica.hpp"
#include "gateway/api/write_monitor.hpp"
#include "gateway/http/route.hpp"

namespace breakwater::gateway {

// The gateway remembers no request. Its answer follows from the commands and their results alone, so all gateways of a
// client answer a repeat alike.
struct WriteContext {
  HttpServer& server;
  ReadReplica& read_replica;
  Client& writer;
  Client& receipt_client;   // the same identity as `writer`, but it asks for receipts
  Client* operator_client;  // null unless this gateway may open and close voyages and suites
  std::string operator_name;
  ClientId writer_id;
  std::string writer_name;
  WriteMonitor& monitor;
  std::uint64_t idempotency_window_us;  // as in cluster.toml at the start; it counts until the learner has caught up
};

// The parts must outlive the use of the routes.
std::vector<Route> write_routes(const WriteContext& context);

}  // namespace breakwater::gateway
