// Handles Ctrl-C, a closed terminal and a closed output pipe.
#pragma once

namespace breakwater {

// From now on, a stop signal only sets a flag, so that the caller can finish or clean up first. A closed output pipe
// does not end the process; run() reports it through the exit code.
void catch_interrupts();
bool was_interrupted();
// From now on, SIGINT, SIGTERM or SIGQUIT ends the process at once, with exit code 128 + the signal's number.
void exit_on_next_interrupt();

}  // namespace breakwater
