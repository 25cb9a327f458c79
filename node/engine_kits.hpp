// One kit per engine. node/engine_kit.cpp chooses between them.
#pragma once

#include "node/engine_kit.hpp"

namespace breakwater {

// Messages, requests and replies are signed, unless the cluster's BenchSettings switch that off.
std::unique_ptr<EngineKit> make_pbft_kit(const ClusterConfig& cluster, const Era& era, ReplicaId self, const Seed& seed,
                                         const Roster& roster);

// Nothing is signed, except requests if the BenchSettings ask for that. The CURVE connection identifies the sender, and
// every member is trusted.
std::unique_ptr<EngineKit> make_raft_kit(const ClusterConfig& cluster, const Era& era, ReplicaId self, const Seed& seed,
                                         const Roster& roster);

}  // namespace breakwater
