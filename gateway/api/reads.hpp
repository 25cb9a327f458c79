// The API's routes that the gateway answers from its local copy: bookings, voyages and the change feed.
#pragma once

#include "gateway/api/read_replica.hpp"
#include "gateway/http/route.hpp"

namespace breakwater::gateway {

// Returns the slot that the query's parameter `after` names, or 0. Throws BadRequest.
std::uint64_t slot_to_await(const RouteCall& call);

// `read_replica` must outlive the use of the routes. They throw nothing. feed_routes() itself may throw UserError.
std::vector<Route> read_routes(ReadReplica& read_replica);
std::vector<Route> feed_routes(ReadReplica& read_replica);

}  // namespace breakwater::gateway
