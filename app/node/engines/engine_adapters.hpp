// One adapter per engine. app/node/engines/engine_adapter.cpp chooses between them.
#pragma once

#include "app/node/engines/engine_adapter.hpp"

namespace breakwater {

// Messages, requests and replies are signed, unless the cluster's BenchSettings switch that off.
std::unique_ptr<EngineAdapter> make_pbft_adapter(const ClusterConfig& cluster, const ChainEntry& chain_entry,
                                                 ReplicaId self, const Seed& seed, const Roster& roster);

// Nothing is signed, except requests if the BenchSettings ask for that. The TLS connection identifies the sender, and
// every member is trusted.
std::unique_ptr<EngineAdapter> make_raft_adapter(const ClusterConfig& cluster, const ChainEntry& chain_entry,
                                                 ReplicaId self, const Seed& seed, const Roster& roster);

}  // namespace breakwater
