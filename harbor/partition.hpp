// Fault injection: splits and heals the network between running replicas.
#pragma once

#include <set>
#include <vector>

#include "harbor/harbor.hpp"

namespace breakwater {

// A replica hears only the replicas on its side. A replica on no side hears nobody.
using Sides = std::vector<std::set<ReplicaId>>;

// Sends the order to every running local replica, and waits up to `timeout` for all to confirm. Returns the replicas
// that did not confirm. Needs the operator's key and a harbor with fault injection. Throws UserError.
std::set<ReplicaId> split_network(const Harbor& harbor, const Sides& sides, std::chrono::milliseconds timeout);
std::set<ReplicaId> heal_network(const Harbor& harbor, std::chrono::milliseconds timeout);

}  // namespace breakwater
