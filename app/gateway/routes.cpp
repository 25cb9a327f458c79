#include "app/gateway/routes.hpp"

#include <algorithm>
#include <charconv>
#include <nlohmann/json.hpp>

#include "app/gateway/dashboard/page.hpp"
#include "net/transport/tcp_connection.hpp"

namespace breakwater::gateway {

namespace {

std::string to_lower(std::string text) {
  std::ranges::transform(text, text.begin(), [](unsigned char c) { return static_cast<char>(std::tolower(c)); });
  return text;
}

bool is_our_host(const std::string& header, const std::set<std::string>& names) {
  const std::string host =
      header.starts_with('[') ? header.substr(1, header.find(']') - 1) : header.substr(0, header.find(':'));
  const auto is_it = [&](const std::string& name) { return to_lower(name) == to_lower(host); };
  return (!host.contains('%') && !address_of(host).empty()) || is_it("localhost") || std::ranges::any_of(names, is_it);
}

// A foreign page that loads an image sends no Origin. It may only link to the two pages.
bool is_foreign(const HttpRequest& request) {
  if (request.path != "/" && request.path != "/receipt" && request.fetch_site.ends_with("-site")) return true;
  return !request.origin.empty() && request.origin != "http://" + request.host &&
         request.origin != "https://" + request.host;
}

std::string settings_of(const RouteContext& site) {
  Json settings = {{"run", site.event_buffer.run()}, {"live", !site.health_probes.empty()}};
  if (site.fault_injector != nullptr) settings["strategies"] = strategies_json();
  if (site.fault_injector != nullptr && site.page_has_token) settings["token"] = site.token;
  return serialize(settings);
}

// A foreign page must not show the dashboard in a frame, and trick the viewer into a click.
HttpResponse page_of(const RouteContext& site) {
  return {200,
          "text/html; charset=utf-8",
          dashboard_page(settings_of(site)),
          {{"Content-Security-Policy", "frame-ancestors 'none'"}, {"Referrer-Policy", "same-origin"}}};
}

HttpResponse events_for(const HttpRequest& request, EventBuffer& event_buffer) {
  constexpr std::string_view kAfter = "after=";
  const std::string query = request.query.empty() ? "after=0" : request.query;
  const char* const end = query.data() + query.size();
  std::uint64_t after = 0;
  const auto read =
      query.starts_with(kAfter) ? std::from_chars(query.data() + kAfter.size(), end, after) : std::from_chars_result{};
  if (read.ec != std::errc() || read.ptr != end) return problem(400, "malformed", "ask with ?after=NUMBER");
  return {200,
          "application/jsonl",
          event_buffer.after(after),
          {{"Breakwater-Time", std::to_string(wall_ms())}, {"Breakwater-Run", event_buffer.run()}}};
}

void post_fault(const Call& call, const RouteContext& site) {
  if (!has_token(call, site.token, "each start of the gateway makes a new token; load the address that it printed"))
    return;
  auto request = parse_fault_request(call.request.body);
  if (!request) call.respond(problem(400, "malformed", request.error()));
  else if (!site.fault_injector->ask(std::move(*request)))
    call.respond(problem(429, "overloaded", "earlier requests still wait; try again"));
  else call.respond({202, "text/plain", "the events will say what happened\n"});
}

std::vector<Route> routes_of(const RouteContext& site) {
  std::vector<Route> routes = site.more_routes;
  routes.push_back({"GET", "/", [page = page_of(site)](const Call& call) { call.respond(page); }});
  routes.push_back({"GET", "/healthz", [](const Call& call) { call.respond({200, "text/plain", "alive\n"}); }});
  routes.push_back({"GET", "/board/events",
                    [site](const Call& call) { call.respond(events_for(call.request, site.event_buffer)); }});
  if (site.fault_injector != nullptr)
    routes.push_back({"POST", "/board/play", [site](const Call& call) { post_fault(call, site); }});
  for (const auto& [path, health_probe] : site.health_probes)
    routes.push_back({"GET", path, [asked = health_probe](const Call& call) { asked->ask(call.respond); }});
  return routes;
}

void route(const std::vector<Route>& routes, const HttpRequest& request, const HttpServer::Respond& respond) {
  std::string allowed;
  for (const Route& route : routes) {
    auto words = match(route.pattern, request.path);
    if (!words) continue;
    if (route.method == request.method) return route.handler({request, std::move(*words), respond});
    allowed += (allowed.empty() ? "" : ", ") + (route.method == "GET" ? "GET, HEAD" : route.method);
  }
  if (allowed.empty())
    return respond(problem(404, "unknown_path", "this gateway has no such path; the dashboard is at /"));
  HttpResponse refusal = problem(405, "unknown_method", "use " + allowed);
  refusal.headers["Allow"] = allowed;
  respond(refusal);
}

}  // namespace

HttpServer::Handler make_routes(const RouteContext& site) {
  return
      [routes = routes_of(site), names = site.names](const HttpRequest& request, const HttpServer::Respond& respond) {
        if (!is_our_host(request.host, names))
          return respond(problem(403, "foreign_host", "the gateway does not know this name; start it with --name"));
        if (is_foreign(request))
          return respond(problem(403, "foreign_origin", "pages of other origins may not call the gateway"));
        route(routes, request, respond);
      };
}

}  // namespace breakwater::gateway
