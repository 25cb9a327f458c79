#include "app/admin/interrupts.hpp"

#include <atomic>
#include <csignal>
#include <cstdlib>
#include <initializer_list>

namespace breakwater {

namespace {
std::atomic<int> interrupted = 0;  // free of locks, so a handler may set it, and any thread may read it
}

bool was_interrupted() { return interrupted != 0; }

void catch_interrupts() {
  const auto handler = [](int) { interrupted = 1; };
  // Catch SIGINT even if the shell has it ignored, as it does for a command started with '&'.
  for (const int number : {SIGINT, SIGTERM, SIGQUIT}) std::signal(number, handler);
  // Under 'nohup', SIGHUP stays ignored: closing the terminal is then not a request to stop.
  if (std::signal(SIGHUP, SIG_IGN) != SIG_IGN) std::signal(SIGHUP, handler);
  std::signal(SIGPIPE, SIG_IGN);
}

void exit_on_next_interrupt() {
  for (const int number : {SIGINT, SIGTERM, SIGQUIT}) std::signal(number, [](int got) { std::_Exit(128 + got); });
}

}  // namespace breakwater
