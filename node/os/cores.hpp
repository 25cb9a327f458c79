// How many cores this process may use.
#pragma once

#include <cstdint>
#include <filesystem>
#include <optional>

namespace breakwater {

// The lowest CPU quota of this process's cgroup and its ancestors, in cores, rounded down. Returns nothing if there is
// none, or if it cannot be read. Reads cgroups of version 1 and 2, at their usual paths below `root`.
std::optional<std::uint32_t> cpu_quota(const std::filesystem::path& root = "/");

// The cores that both the CPU affinity and the quota allow. At least 1.
std::uint32_t usable_cores();

}  // namespace breakwater
