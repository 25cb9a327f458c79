// What the commands do differently for each engine.
#pragma once

#include <memory>

#include "client/guide.hpp"
#include "node/cluster_config.hpp"

namespace breakwater {

struct EngineTools {
  std::string_view engine;
  std::unique_ptr<Guide> (*guide)(const Quorums& quorums);
  bool signs;  // its replicas sign what they say
};

const EngineTools& tools_of(const ClusterConfig& config);

// Returns the guide for a client of this harbor. The client signs requests if the engine requires it, unless
// BenchSettings override that to measure its cost.
std::unique_ptr<Guide> guide_of(const ClusterConfig& config);

}  // namespace breakwater
