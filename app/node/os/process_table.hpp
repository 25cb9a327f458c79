// Which processes of this machine run replicas of a cluster, however they were started.
#pragma once

#include <sys/types.h>

#include <cstdint>
#include <filesystem>
#include <optional>

namespace breakwater {

inline constexpr std::uint32_t kUnnamedLearner = 100;  // the id of `replica --learn` without --id

// Returns the process that runs replica `id` of `cluster`, unless it was killed. Finds it by its command line and
// directory, which works from the moment it starts. A pid file would not do: it appears later, may outlive its process,
// and may then name another process.
std::optional<pid_t> running_replica(const std::filesystem::path& cluster, std::uint32_t id);

// Whether the process is gone, or was killed and is being cleaned up.
bool is_ending(pid_t pid);

// Whether a signal or a debugger has stopped the process.
bool is_suspended(pid_t pid);

// Waits up to ten seconds for the kernel to clean up killed processes of this replica. Until then, they hold the store
// and the ports.
void wait_for_predecessor(const std::filesystem::path& cluster, std::uint32_t id);

}  // namespace breakwater
