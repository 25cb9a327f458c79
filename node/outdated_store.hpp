// Refuses a store that has missed its group's switch to a protocol version that this program runs.
#pragma once

#include <filesystem>

#include "sdk/config/cluster_config.hpp"

namespace breakwater {

// Throws UserError for such a store. It only reads, so call it before anything is written. It leaves a missing, damaged
// or foreign store to those who open it. If the group began under an outdated version, it forks as try_reading() does
// (store/wal/store_guard.hpp).
void expect_not_outdated(const std::filesystem::path& store_directory, const ClusterConfig& cluster);

}  // namespace breakwater
