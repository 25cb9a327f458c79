// The base class of the Byzantine Raft replicas. Each wraps a correct engine, and changes its input or its output.
#pragma once

#include "lab/adversary/byzantine_engine.hpp"
#include "raft/factory.hpp"

namespace breakwater::adversary {

inline const raft::Config& raft_config_of(const EngineFactory& factory) {
  return dynamic_cast<const raft::RaftFactory&>(factory).config();
}

class RaftAdversary : public ByzantineEngine {
 public:
  using ByzantineEngine::ByzantineEngine;

 protected:
  bool leads() const { return status().role == ReplicaRole::leader; }

  const raft::Config& config_ = raft_config_of(factory_);
};

}  // namespace breakwater::adversary
