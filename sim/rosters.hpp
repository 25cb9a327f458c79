// The members of a simulated group.
#pragma once

#include "crypto/roster.hpp"

namespace breakwater::sim {

inline constexpr std::uint32_t kCoordinators = 4;
ClientRole role_of(ClientId client);

// Lists `replicas` replicas, and clients 0 to `desks`: the operator, the coordinators, then the other desks. The roster
// holds no keys, because the simulated crypto identifies signers by name.
Roster make_roster(const Digest& cluster, std::uint32_t replicas, std::uint32_t desks);

}  // namespace breakwater::sim
