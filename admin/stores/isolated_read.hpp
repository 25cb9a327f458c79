// Protects a command from crashing while it reads a store that another process may change.
#pragma once

namespace breakwater {

// Forks, and returns only in the child, which may then read the store. The parent exits as the child does, but throws
// UserError if the child crashed. Call it before any output, or that would be printed twice.
void continue_in_child_process();

}  // namespace breakwater
