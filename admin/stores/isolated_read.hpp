// Reading stores that others may change meanwhile.
#pragma once

namespace breakwater {

// A reader of such a store may crash. This function therefore forks, and returns only in the child. The parent exits as
// the child does, but throws UserError if the child crashed. Call it first, or earlier output would be printed twice.
void continue_in_child_process();

}  // namespace breakwater
