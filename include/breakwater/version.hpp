// Which build of Breakwater this is. Part of all three libraries.
#pragma once

#include <cstdint>

namespace breakwater {

// The oldest and the latest protocol version that this build runs. The version decides the results of commands. Each
// configuration of a cluster has one version, and a program refuses a version that it does not run.
inline constexpr std::uint32_t kOldestProtocolVersion = 5, kLatestProtocolVersion = 7;

// Returns the release as "MAJOR.MINOR.PATCH", plus "-dev" between releases. Static text; never fails; any thread.
const char* version();

// Returns the git commit that was built: 12 hex digits, then "-dirty" if tracked files had changes. Returns "unknown"
// for sources that are not a git checkout. The text is static. Never fails; any thread.
const char* source_commit();

}  // namespace breakwater
