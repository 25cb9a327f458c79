// Reading stores that others may change meanwhile.
#pragma once

namespace breakwater {

// LMDB trusts the file that it maps, so a truncated or overwritten file crashes the reader. This function therefore
// forks, and returns only in the child. The parent exits as the child does, but throws UserError if reading crashed the
// child. Call it first, or earlier output would be printed twice.
void go_on_apart();

}  // namespace breakwater
