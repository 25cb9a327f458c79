// Decides who may call the gateway, and what each path does.
#pragma once

#include <set>

#include "app/gateway/dashboard/fault_injector.hpp"
#include "app/gateway/health_probe.hpp"
#include "app/gateway/http/call.hpp"

namespace breakwater::gateway {

// What it refers to must outlive the handler's use.
struct RouteContext {
  EventBuffer& event_buffer;
  std::map<std::string, HealthProbe*> health_probes;  // by path; empty for a recording
  FaultInjector* fault_injector;                      // null unless the cluster allows fault injection
  // A foreign page in the user's browser can reach loopback, too. It either shows its Origin, or comes under a name
  // that its owner points here. So callers may use any address, "localhost", and these names, but no other name.
  std::set<std::string> names;
  std::string token;    // for the fault injector
  bool page_has_token;  // only where nobody but this machine's users can get the page
  std::vector<Route> more_routes = {};
};
HttpServer::Handler make_routes(const RouteContext& site);

}  // namespace breakwater::gateway
