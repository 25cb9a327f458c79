// Reading stores that others may change meanwhile.
#pragma once

#include <filesystem>

namespace breakwater {

// A reader of such a store may crash. This function therefore forks, and returns only in the child. The parent exits as
// the child does, but throws UserError if the child crashed. Call it first, or earlier output would be printed twice.
// The child has a pid that no reader of a store in `cluster` has in another container.
void continue_in_child_process(const std::filesystem::path& cluster);

}  // namespace breakwater
