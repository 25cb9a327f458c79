// The part of cluster.toml that must be the same on all hosts. Replicas report it, and `doctor` compares it.
#pragma once

#include "sdk/config/cluster_config.hpp"

namespace breakwater {

// Returns the values by name. It leaves out the log's settings, and the changes of clients since `init`: a file may
// lack those without harm. `present` is the latest configuration, which may be newer than `file`.
std::map<std::string, std::string> shared_settings(const ClusterConfig& file, const Configuration& present);

}  // namespace breakwater
