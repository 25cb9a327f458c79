// The Config of a simulated PBFT replica, for tests that sign or check messages themselves.
#pragma once

#include "lab/pbft/byzantine_signer.hpp"
#include "lab/sim/cluster/group.hpp"

namespace breakwater::testing {

// In the group's first configuration.
inline pbft::Config simulated_config(const sim::Group& group, std::uint32_t id) {
  sim::FakeSigner unused(group.crypto(), {});
  return adversary::pbft_config_of(*group.make_factory(group.history().entries().front(), ReplicaId(id), unused));
}

}  // namespace breakwater::testing
