// Decides who may call the gateway, and what each path does.
#pragma once

#include <set>

#include "gateway/lookout.hpp"

namespace breakwater::gateway {

// A foreign page in the user's browser can reach loopback, too. It either shows its Origin, or comes under a name that
// its owner points here. So callers may use any address, "localhost", and `names`, but no other name.
// `lookout` must outlive the handler's use.
HttpServer::Handler make_routes(Lookout& lookout, std::set<std::string> names);

}  // namespace breakwater::gateway
