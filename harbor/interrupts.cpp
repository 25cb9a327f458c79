#include "harbor/interrupts.hpp"

#include <csignal>
#include <initializer_list>

namespace breakwater {

namespace {
volatile std::sig_atomic_t interrupted = 0;
}

bool was_interrupted() { return interrupted != 0; }

void catch_interrupts() {
  const auto note = [](int) { interrupted = 1; };
  // Also where a shell ignores SIGINT, as it does for what it starts with '&'.
  for (const int number : {SIGINT, SIGTERM, SIGQUIT}) std::signal(number, note);
  // Where 'nohup' has it ignored, the end of the terminal is no request.
  if (std::signal(SIGHUP, SIG_IGN) != SIG_IGN) std::signal(SIGHUP, note);
  std::signal(SIGPIPE, SIG_IGN);
}

}  // namespace breakwater
