// The base of PBFT's lying engines. It builds PBFT messages and signs them as this replica.
#pragma once

#include "faults/adversary/byzantine_engine.hpp"
#include "faults/pbft/byzantine_signer.hpp"
#include "pbft/messages.hpp"

namespace breakwater::adversary {

class PbftAdversary : public ByzantineEngine {
 public:
  PbftAdversary(std::unique_ptr<Engine> correct, const Strategy& strategy, const pbft::Config& config, Signer& signer)
      : ByzantineEngine(std::move(correct), strategy, config.self, config.quorums),
        config_(config),
        byzantine_signer_(config_, signer) {}

 protected:
  // Returns the message if it is this replica's own proposal of a batch, for a slot to lie about. Otherwise null.
  std::shared_ptr<const pbft::PrePrepare> own_proposal(const Outbound& outbound) const {
    const auto proposal = own<pbft::PrePrepare>(outbound);
    return proposal != nullptr && proposal->batch != nullptr && is_active_at(proposal->sequence()) ? proposal : nullptr;
  }
  // The same statement over another digest, signed as this replica.
  SignedStatement sign(StatementKind kind, const pbft::StatementMessage& like, const Digest& digest) const {
    return byzantine_signer_.sign(kind, like.view(), like.sequence(), digest);
  }

  const pbft::Config config_;
  const ByzantineSigner byzantine_signer_;
};

}  // namespace breakwater::adversary
