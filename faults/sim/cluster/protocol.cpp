#include "faults/sim/cluster/protocol.hpp"

#include "core/assert.hpp"

namespace breakwater::sim {

const pbft::Config& Protocol::pbft_config(ReplicaId) const { BW_ASSERT(false); }

std::unique_ptr<Protocol> make_protocol(const ClusterOptions& options, const Digest& group,
                                        const ChainEntry& chain_entry, const FakeCrypto& crypto) {
  if (chain_entry.configuration.engine == "raft") return make_raft_protocol(options, chain_entry);
  return make_pbft_protocol(options, group, chain_entry, crypto);
}

}  // namespace breakwater::sim
