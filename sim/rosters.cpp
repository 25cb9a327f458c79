#include "sim/rosters.hpp"

namespace breakwater::sim {

ClientRole role_of(ClientId client) {
  if (client.value == 0) return ClientRole::operator_role;
  return client.value <= kCoordinators ? ClientRole::coordinator : ClientRole::desk;
}

Roster make_roster(const Digest& cluster, std::uint32_t replicas, std::uint32_t desks) {
  Roster roster(cluster);
  for (std::uint32_t id = 0; id < replicas; ++id) roster.add_replica(ReplicaId(id), {});
  for (std::uint32_t id = 0; id <= desks; ++id) {
    roster.add_client(ClientId(id), {{}, role_of(ClientId(id))});
  }
  return roster;
}

}  // namespace breakwater::sim
