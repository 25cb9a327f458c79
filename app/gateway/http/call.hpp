// One call of a route.
#pragma once

#include <vector>

#include "app/gateway/http/server.hpp"

namespace breakwater::gateway {

struct Call {
  const HttpRequest& request;
  std::vector<std::string> words;  // the parts of the path that stand for '*', decoded
  const HttpServer::Respond& respond;

  // The decoded value of a parameter of the query.
  std::optional<std::string> parameter(std::string_view name) const;
};

struct Route {
  std::string method, pattern;  // such as "PUT" and "/v1/bookings/*"
  std::function<void(const Call&)> handler;
};

// Returns the words for the pattern's stars, or nothing if the path does not fit.
std::optional<std::vector<std::string>> match(std::string_view pattern, std::string_view path);

// Whether the request has that bearer token. Otherwise it answers 401, with `advice`.
bool has_token(const Call& call, const std::string& token, const std::string& advice);

}  // namespace breakwater::gateway
