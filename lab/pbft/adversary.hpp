// The base class of PBFT's Byzantine engines. It builds PBFT messages, and signs them as this replica.
#pragma once

#include "lab/adversary/byzantine_engine.hpp"
#include "lab/pbft/byzantine_signer.hpp"

namespace breakwater::adversary {

class PbftAdversary : public ByzantineEngine {
 public:
  using ByzantineEngine::ByzantineEngine;

 protected:
  // Returns the message if it is this replica's own proposal of a batch, for a slot to lie about. Otherwise null.
  std::shared_ptr<const pbft::PrePrepare> own_proposal(const Outbound& outbound) const {
    const auto proposal = own<pbft::PrePrepare>(outbound);
    return proposal != nullptr && proposal->batch != nullptr && is_active_at(proposal->sequence()) ? proposal : nullptr;
  }
  bool is_lying_primary() const { return is_active() && config_.primary_of(status().view) == self_; }

  const pbft::Config& config_ = pbft_config_of(factory_);
  const ByzantineSigner byzantine_signer_{factory_};
};

}  // namespace breakwater::adversary
