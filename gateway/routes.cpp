#include "gateway/routes.hpp"

#include <algorithm>
#include <charconv>

#include "crypto/digest.hpp"
#include "gateway/page.hpp"
#include "net/tcp_connection.hpp"

namespace breakwater::gateway {

namespace {

std::string in_small_letters(std::string text) {
  std::ranges::transform(text, text.begin(), [](unsigned char c) { return static_cast<char>(std::tolower(c)); });
  return text;
}

bool is_our_host(const std::string& header, const std::set<std::string>& names) {
  const std::string host =
      header.starts_with('[') ? header.substr(1, header.find(']') - 1) : header.substr(0, header.find(':'));
  const auto is_it = [&](const std::string& name) { return in_small_letters(name) == in_small_letters(host); };
  return !address_of(host).empty() || is_it("localhost") || std::ranges::any_of(names, is_it);
}

// A foreign page that loads an image sends no Origin. It may only link to the board.
bool is_foreign(const HttpRequest& request) {
  if (request.path != "/" && request.fetch_site.ends_with("-site")) return true;
  return !request.origin.empty() && request.origin != "http://" + request.host &&
         request.origin != "https://" + request.host;
}

std::string settings_of(const Site& site) {
  std::string settings =
      R"({"run":")" + site.chronicle.run() + R"(","live":)" + (site.lookouts.empty() ? "false" : "true");
  if (site.stage != nullptr) settings += R"(,"strategies":)" + strategies_json();
  if (site.stage != nullptr && site.page_has_token) settings += R"(,"token":")" + site.token + "\"";
  return settings + "}";
}

// A foreign page must not show the board in a frame, and trick the viewer into a click.
HttpResponse page_of(const Site& site) {
  return {200,
          "text/html; charset=utf-8",
          board_page(settings_of(site)),
          {{"Content-Security-Policy", "frame-ancestors 'none'"}, {"Referrer-Policy", "same-origin"}}};
}

HttpResponse events_for(const HttpRequest& request, Chronicle& chronicle) {
  constexpr std::string_view kAfter = "after=";
  const std::string query = request.query.empty() ? "after=0" : request.query;
  const char* const end = query.data() + query.size();
  std::uint64_t after = 0;
  const auto read =
      query.starts_with(kAfter) ? std::from_chars(query.data() + kAfter.size(), end, after) : std::from_chars_result{};
  if (read.ec != std::errc() || read.ptr != end) return problem(400, "malformed", "ask with ?after=NUMBER");
  return {200,
          "application/jsonl",
          chronicle.after(after),
          {{"Breakwater-Time", std::to_string(wall_ms())}, {"Breakwater-Run", chronicle.run()}}};
}

// Digests are compared, so that the time of the comparison tells nothing about the token.
HttpResponse play(const HttpRequest& request, const Site& site) {
  if (hash("token", as_bytes(request.authorization)) != hash("token", as_bytes("Bearer " + site.token))) {
    HttpResponse refusal =
        problem(401, "no_token", "each start of the gateway makes a new token; load the address that it printed");
    refusal.headers["WWW-Authenticate"] = "Bearer";
    return refusal;
  }
  auto wish = read_wish(request.body);
  if (!wish) return problem(400, "malformed", wish.error());
  if (!site.stage->ask(std::move(*wish))) return problem(429, "overloaded", "earlier wishes still wait; try again");
  return {202, "text/plain", "the events will say what happened\n"};
}

struct Route {
  std::string method;
  HttpServer::Handler handler;
};

std::map<std::string, Route> routes_of(const Site& site) {
  using Respond = const HttpServer::Respond&;
  std::map<std::string, Route> routes;
  routes["/"] = {"GET", [page = page_of(site)](const HttpRequest&, Respond respond) { respond(page); }};
  routes["/healthz"] = {"GET", [](const HttpRequest&, Respond respond) { respond({200, "text/plain", "alive\n"}); }};
  routes["/board/events"] = {"GET",
                             [site](const HttpRequest& r, Respond respond) { respond(events_for(r, site.chronicle)); }};
  if (site.stage != nullptr)
    routes["/board/play"] = {"POST", [site](const HttpRequest& r, Respond respond) { respond(play(r, site)); }};
  for (const auto& [path, lookout] : site.lookouts)
    routes[path] = {"GET", [asked = lookout](const HttpRequest&, Respond respond) { asked->ask(respond); }};
  return routes;
}

}  // namespace

HttpServer::Handler make_routes(const Site& site) {
  return
      [routes = routes_of(site), names = site.names](const HttpRequest& request, const HttpServer::Respond& respond) {
        if (!is_our_host(request.host, names))
          return respond(problem(403, "foreign_host", "the gateway does not know this name; start it with --name"));
        if (is_foreign(request))
          return respond(problem(403, "foreign_origin", "pages of other origins may not call the gateway"));
        const auto route = routes.find(request.path);
        if (route == routes.end())
          return respond(problem(404, "unknown_path", "this gateway has no such path; the board is at /"));
        const std::string& method = route->second.method;
        if (request.method == method) return route->second.handler(request, respond);
        HttpResponse refusal = problem(405, "unknown_method", "use " + method);
        refusal.headers["Allow"] = method == "GET" ? "GET, HEAD" : method;
        respond(refusal);
      };
}

}  // namespace breakwater::gateway
