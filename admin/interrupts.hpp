// Handles Ctrl-C, a closed terminal and a closed output pipe.
#pragma once

#include <chrono>
#include <exception>
#include <functional>
#include <string>

namespace breakwater {

// From now on, a stop signal only sets a flag, so that the caller can finish or clean up first. A closed output pipe
// does not end the process; run() reports it through the exit code.
void catch_interrupts();
bool was_interrupted();
// Whether the error is temporary, so that waiting and trying again may help.
bool may_pass(const std::exception& error);
// Runs a command that serves until it is stopped, and returns its exit code. Incidental signals are ignored, and
// std::cerr never blocks. If `work` throws a temporary error, that is reported, and `work` runs again. Until `work`
// calls catch_interrupts(), a stop signal ends the process at once, with exit code 0.
int run_as_daemon(const std::function<int()>& work);
// From now on, SIGINT, SIGTERM or SIGQUIT ends the process at once, with exit code 128 + the signal's number.
void exit_on_next_interrupt();
// After `time`, writes `line` to stderr and acts like Ctrl-C: it sets the flag if interrupts are caught, and otherwise
// ends the process with `exit_code`. Call it once.
void interrupt_after(std::chrono::milliseconds time, const std::string& line, int exit_code);

}  // namespace breakwater
