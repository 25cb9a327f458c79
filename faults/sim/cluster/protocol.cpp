#include "faults/sim/cluster/protocol.hpp"

#include "core/assert.hpp"

namespace breakwater::sim {

const pbft::Config& Protocol::pbft_config(ReplicaId) const { BW_ASSERT(false); }

std::unique_ptr<Protocol> make_protocol(const ClusterOptions& options, const Digest& group, const Era& era,
                                        const StandInCrypto& crypto) {
  if (era.configuration.engine == "raft") return make_raft_protocol(options, era);
  return make_pbft_protocol(options, group, era, crypto);
}

}  // namespace breakwater::sim
