// The routes that send commands to the group.
#pragma once

#include "gateway/call.hpp"
#include "gateway/mirror.hpp"
#include "harbor/teller.hpp"

namespace breakwater::gateway {

// The gateway remembers no request. Each write comes with a `show` in the same slot, and the answer follows from those
// two results alone. So any gateway of the same client answers a repeated request alike.
struct WriteParts {
  HttpServer& server;
  Mirror& mirror;
  Teller& desk;
  Teller& notary;                    // the same client, with receipts
  Teller* office;                    // an operator; null unless this gateway may open and close
  std::optional<std::string> token;  // that callers need
};

// The parts must outlive the use of the routes.
std::vector<Route> write_routes(const WriteParts& parts);

}  // namespace breakwater::gateway
