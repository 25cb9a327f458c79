// HTTP routing for the gateway: matches a request to a route, and checks its token.
#pragma once

#include <vector>

#include "gateway/http/server.hpp"

namespace breakwater::gateway {

struct RouteCall {
  const HttpRequest& request;
  std::vector<std::string> words;  // the parts of the path that stand for '*', decoded
  const HttpServer::Respond& respond;

  // The decoded value of a parameter of the query.
  std::optional<std::string> parameter(std::string_view name) const;
};

struct Route {
  std::string method, pattern;  // such as "PUT" and "/v1/bookings/*"
  std::function<void(const RouteCall&)> handler;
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

// Decides who may write.
struct WriteAuth {
  std::string token;                 // empty: no token is valid
  bool trusts_direct_calls = false;  // --no-auth: only forwarded requests need the token

  // Whether the call may write. Otherwise it answers 401.
  bool admits(const RouteCall& call) const;
};

}  // namespace breakwater::gateway
