// Being told to end: by Ctrl-C, by whoever closes the terminal, by a reader that goes.
#pragma once

namespace breakwater {

// From now on a signal that asks to end only says so, to who has something to finish or to stop first. A reader of the
// output that goes is no reason to end: run() tells of it by the exit code.
void catch_interrupts();
bool was_interrupted();

}  // namespace breakwater
