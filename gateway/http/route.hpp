// HTTP routing for the gateway: matches a request to a route, and checks its token.
#pragma once

#include <vector>

#include "gateway/http/server.hpp"

namespace breakwater::gateway {

// Who may call a route of the gateway.
enum class Access : std::uint8_t {
  gateway_token,    // writes, and whatever else costs the group a slot
  either_token,     // reads that name a booking or a client
  dashboard_token,  // the buttons that inject faults; --no-auth does not open them
  anyone,           // the answer names no booking and no client, unless RouteCall::may_see_names
};

struct RouteCall {
  const HttpRequest& request;
  std::vector<std::string> words;  // the parts of the path that stand for '*', decoded
  const HttpServer::Respond& respond;
  bool may_see_names = false;  // of bookings and clients

  // The decoded value of a parameter of the query.
  std::optional<std::string> parameter(std::string_view name) const;
};

struct Route {
  std::string method, pattern;  // such as "PUT" and "/v1/bookings/*"
  std::function<void(const RouteCall&)> handler;
  Access access = Access::gateway_token;  // make_routes() enforces it
};

// Returns the decoded parts of `path` that stand for the pattern's stars, or nothing if the path does not match.
std::optional<std::vector<std::string>> match(std::string_view pattern, std::string_view path);

// Whether the field Accept lists this media type, which is in lower case. A wildcard does not count.
bool accepts(const HttpRequest& request, std::string_view type);

// Whether the request has that bearer token. Always false if `token` is empty.
bool carries_token(const HttpRequest& request, const std::string& token);
// Like carries_token(), but answers 401 with `advice` if the token is missing or wrong.
bool require_token(const RouteCall& call, const std::string& token, const std::string& advice);

// Whether the request has a field that proxies add, such as Forwarded, X-Forwarded-For or Via.
bool is_forwarded(const HttpRequest& request);

// Decides who may call a route of the gateway. The server's thread may change the tokens at any time.
struct Auth {
  const std::string &gateway_token, &dashboard_token;  // an empty one admits nobody
  bool trusts_direct_calls = false;                    // --no-auth: only forwarded requests need a token

  bool grants(Access access, const HttpRequest& request) const;
  // Calls the route's handler if the caller has its access. Otherwise it answers 401, whatever the request is about.
  // If the response is a stream, it is cut off when the caller's token is replaced.
  void serve(const Route& route, RouteCall call) const;
};

}  // namespace breakwater::gateway
