// The gateway's top-level routing: decides who may call it, and what each path does.
#pragma once

#include <set>

#include "gateway/dashboard/dashboard_plugin.hpp"
#include "gateway/dashboard/event_buffer.hpp"
#include "gateway/http/route.hpp"

namespace breakwater::gateway {

// The objects that it refers to must outlive the handler that make_routes() returns.
struct RouteContext {
  EventBuffer& event_buffer;
  bool is_live;                 // false for a recording
  DashboardPlugin* plugin;      // null without the lab
  std::set<std::string> names;  // callers may use these host names, "localhost" and any address
  Auth auth;
  std::vector<Route> more_routes = {};
};
// Serves each route only to the callers that have its Route::access.
HttpServer::Handler make_routes(const HttpServer& server, const RouteContext& site);

// Serves the routes, but not to the pages of other origins. A request's Host must be one of `names`, "localhost" or an
// IP address, unless the request carries `*token`, which must outlive the handler. It leaves Route::access to the
// routes' handlers.
HttpServer::Handler guarded_routes(const HttpServer& server, std::vector<Route> routes, std::set<std::string> names,
                                   const std::string* token = nullptr);

// A response with an HTML page. It forbids frames, in which a foreign page could trick the viewer into a click.
HttpResponse page_response(std::string html);

}  // namespace breakwater::gateway
