// Which build of Breakwater this is. Part of all three libraries.
#pragma once

namespace breakwater {

// Returns the release as "MAJOR.MINOR.PATCH". The text is static. Never fails; any thread.
const char* version();

// Returns the git commit that was built: 12 hex digits, then "-dirty" if tracked files had changes. Returns "unknown"
// for sources that are not a git checkout. The text is static. Never fails; any thread.
const char* source_commit();

}  // namespace breakwater
