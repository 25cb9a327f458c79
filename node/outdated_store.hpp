// Refuses a store that has missed its group's switch to a protocol version that this program runs.
#pragma once

#include <filesystem>

#include "sdk/config/cluster_config.hpp"

namespace breakwater {

// Throws UserError for such a store. It only reads, so call it before anything is written. It ignores a missing or
// damaged store, and one of another group. If the group began under an outdated version, it calls try_reading()
// (store/wal/store_guard.hpp), which forks the process.
void expect_not_outdated(const std::filesystem::path& store_directory, const ClusterConfig& cluster);

}  // namespace breakwater
