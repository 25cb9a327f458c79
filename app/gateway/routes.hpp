// Decides who may call the gateway, and what each path does.
#pragma once

#include <set>

#include "app/gateway/dashboard/fault_injector.hpp"
#include "app/gateway/http/route.hpp"

namespace breakwater::gateway {

// What it refers to must outlive the handler's use.
struct RouteContext {
  EventBuffer& event_buffer;
  bool is_live;                   // false for a recording
  FaultInjector* fault_injector;  // null unless the cluster allows fault injection
  std::set<std::string> names;    // callers may use these host names, "localhost" and any address
  std::string fault_token;        // for the fault injector
  WriteAuth auth;
  std::vector<Route> more_routes = {};
};
HttpServer::Handler make_routes(const HttpServer& server, const RouteContext& site);

}  // namespace breakwater::gateway
