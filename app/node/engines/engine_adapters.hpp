// One kit per engine. app/node/engines/engine_adapter.cpp chooses between them.
#pragma once

#include "app/node/engines/engine_adapter.hpp"

namespace breakwater {

// Messages, requests and replies are signed, unless the cluster's BenchSettings switch that off.
std::unique_ptr<EngineKit> make_pbft_kit(const ClusterConfig& cluster, const Era& era, ReplicaId self, const Seed& seed,
                                         const Roster& roster);

// Nothing is signed, except requests if the BenchSettings ask for that. The CURVE connection identifies the sender, and
// every member is trusted.
std::unique_ptr<EngineKit> make_raft_kit(const ClusterConfig& cluster, const Era& era, ReplicaId self, const Seed& seed,
                                         const Roster& roster);

}  // namespace breakwater
