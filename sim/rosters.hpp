// The members of a simulated group.
#pragma once

#include "sim/protocol.hpp"

namespace breakwater::sim {

inline constexpr std::uint32_t kCoordinators = 4;
ClientRole role_of(ClientId client);

// Lists `replicas` replicas in their first incarnation, and clients 0 to `desks`: the operator, the coordinators, then
// the other desks. The rosters hold no keys, because the simulated crypto identifies signers by name.
Rosters make_rosters(const Digest& cluster, std::uint32_t replicas, std::uint32_t desks);

}  // namespace breakwater::sim
