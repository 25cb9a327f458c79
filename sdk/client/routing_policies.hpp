// Chooses how a client speaks to a configuration's engine.
#pragma once

#include <memory>

#include "sdk/client/routing_policy.hpp"
#include "sdk/config/cluster_config.hpp"

namespace breakwater {

// The client signs requests if the engine requires it, unless `bench` overrides that to measure its cost.
std::unique_ptr<RoutingPolicy> routing_policy_of(const Configuration& configuration, const BenchSettings& bench);

}  // namespace breakwater
