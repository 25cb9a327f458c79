// What the commands do differently for each engine.
#pragma once

#include <memory>

#include "audit/audit.hpp"
#include "client/guide.hpp"
#include "node/cluster_config.hpp"

namespace breakwater {

struct EngineTools {
  std::string_view engine;
  std::unique_ptr<Guide> (*guide)(const Quorums& quorums);
  audit::SlotDecoder decode_slot;
  bool signs;  // its replicas sign what they say
};

const EngineTools& tools_of(const ClusterConfig& config);

// Returns the guide for a client of this harbor. The client signs requests if the engine requires it, unless
// BenchSettings override that to measure its cost.
std::unique_ptr<Guide> guide_of(const ClusterConfig& config);

// These say how to read and judge the stores of a harbor. The arguments must outlive the results.
audit::Reading reading_of(const ClusterConfig& config, const Roster& roster);
audit::Group audit_group(const ClusterConfig& config, const Roster& roster, const SignatureChecker& checker);

}  // namespace breakwater
