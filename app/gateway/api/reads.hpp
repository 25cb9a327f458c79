// The routes that need no message to the group: bookings, voyages and the change feed.
#pragma once

#include "app/gateway/http/call.hpp"
#include "app/gateway/api/read_replica.hpp"

namespace breakwater::gateway {

// `mirror` must outlive the use of the routes. They throw nothing. feed_routes() itself may throw UserError.
std::vector<Route> read_routes(Mirror& mirror);
std::vector<Route> feed_routes(Mirror& mirror);

}  // namespace breakwater::gateway
