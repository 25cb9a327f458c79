// Reading stores that others may change meanwhile.
#pragma once

namespace breakwater {

// LMDB trusts what it maps: a file that is cut short, or written over, ends whoever reads it. So the command goes on in
// a child process, and this returns there alone. The parent ends as its child does; of one that died of what it read it
// throws a UserError. To be called first of all: it forks, and what was printed before would be printed twice.
void go_on_apart();

}  // namespace breakwater
