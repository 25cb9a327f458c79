// Checks the headers and query of a request to /v1. A field that asks for something is obeyed or refused, not ignored.
#pragma once

#include "breakwater/client.hpp"
#include "gateway/http/route.hpp"

namespace breakwater::gateway {

// Reads Idempotency-Key and Breakwater-Deadline. Throws BadRequest.
Call identity_of(const HttpRequest& request);

// These two wrap a route's handler, which may throw BadRequest. They refuse "." and ".." in the path.
// A write takes no query and no precondition.
Route write_route(std::string method, std::string pattern, std::function<void(const RouteCall&)> handler);
// A read takes no body, and only these parameters. Its preconditions are evaluated as in RFC 9110, §13.
Route read_route(std::string pattern, std::vector<std::string> parameters,
                 std::function<void(const RouteCall&)> handler, Access access = Access::either_token);

}  // namespace breakwater::gateway
