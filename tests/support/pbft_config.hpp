// The Config of a simulated PBFT replica, for tests that sign or check messages themselves.
#pragma once

#include "lab/pbft/byzantine_signer.hpp"
#include "lab/sim/cluster/cluster.hpp"

namespace breakwater::testing {

// In the group's first configuration.
inline pbft::Config simulated_config(const sim::Cluster& world, std::uint32_t id) {
  const sim::Group& group = world.group();
  sim::FakeSigner unused(group.crypto(), {});
  const EngineContext context{group.id(), group.history().entries().front(), ReplicaId(id), unused};
  return adversary::pbft_config_of(*group.engine().lab.make_factory(world.options(), context));
}

}  // namespace breakwater::testing
