// Filters that drop the messages between replicas, and leave their connections open. Network::heal() ends them.
#pragma once

#include "lab/sim/cluster/cluster.hpp"

namespace breakwater::testing {

inline void keep_within(sim::Cluster& world, std::vector<std::set<std::uint32_t>> sides) {
  world.network().filter([sides = std::move(sides)](ReplicaId from, ReplicaId to, const Message&) {
    return std::ranges::any_of(sides,
                               [&](const auto& side) { return side.contains(from.value) && side.contains(to.value); });
  });
}

inline void keep_from(sim::Cluster& world, std::uint32_t replica) {
  world.network().filter(
      [replica](ReplicaId from, ReplicaId to, const Message&) { return from.value != replica && to.value != replica; });
}

}  // namespace breakwater::testing
