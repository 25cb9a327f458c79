#include "gateway/routes.hpp"

#include <algorithm>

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

}  // namespace

HttpServer::Handler make_routes(Lookout& lookout, std::set<std::string> names) {
  return [&lookout, known = std::move(names)](const HttpRequest& request, const HttpServer::Respond& respond) {
    if (!is_our_host(request.host, known))
      return respond(problem(403, "foreign_host", "the gateway does not know this name; start it with --name"));
    if (!request.origin.empty() && request.origin != "http://" + request.host &&
        request.origin != "https://" + request.host)
      return respond(problem(403, "foreign_origin", "pages of other origins may not call the gateway"));
    if (request.path != "/healthz" && request.path != "/readyz" && request.path != "/metrics")
      return respond(problem(404, "unknown_path", "the gateway serves /healthz, /readyz and /metrics"));
    if (request.method != "GET") {
      HttpResponse refusal = problem(405, "unknown_method", "use GET");
      refusal.headers["Allow"] = "GET, HEAD";
      return respond(refusal);
    }
    if (request.path == "/metrics") return lookout.metrics(respond);
    if (request.path == "/readyz") return lookout.readiness(respond);
    respond({200, "text/plain", "alive\n"});
  };
}

}  // namespace breakwater::gateway
