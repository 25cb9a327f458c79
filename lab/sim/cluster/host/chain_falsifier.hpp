// Makes a simulated Byzantine host lie about reconfigurations, and lie to learners.
#pragma once

#include "lab/sim/cluster/group.hpp"
#include "lab/sim/crypto/memory_key_ring.hpp"
#include "lab/sim/network/network.hpp"

namespace breakwater::sim {

// Rewrites what one host sends, if that host is Byzantine and ClusterOptions::falsifies_chain is set.
class ChainFalsifier {
 public:
  ChainFalsifier(Context& context, const Group& group, const HostEndpoint& host, const MemoryKeyRing& keys)
      : context_(context), group_(group), host_(host), keys_(keys) {}

  // Returns what one receiver gets in place of `frame`, or null for nothing. `sender` is null while the host starts.
  std::shared_ptr<const Bytes> falsify(std::shared_ptr<const Bytes> frame, const Reconfigurator* sender);

 private:
  bool lies() const { return context_.options.falsifies_chain && context_.options.is_byzantine(host_.id.value); }
  std::optional<EndVote> falsify(const EndVote& vote);
  CatchUpResponse falsify(CatchUpResponse answer, const Reconfigurator& sender);
  ChainResponse falsify(ChainResponse answer);

  Context& context_;
  const Group& group_;
  const HostEndpoint& host_;
  const MemoryKeyRing& keys_;
};

std::vector<SecretKeys> all_keys_of(const MemoryKeyRing& ring);
// Forges a reconfiguration from `chain_entry` to the members of `next`, with the votes of all members whose keys are
// among `keys`.
Reconfiguration forge_reconfiguration(const ChainEntry& chain_entry, Configuration next,
                                      const std::vector<SecretKeys>& keys);

}  // namespace breakwater::sim
