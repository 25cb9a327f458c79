#include "app/admin/interrupts.hpp"

#include <sys/time.h>
#include <unistd.h>

#include <atomic>
#include <csignal>
#include <cstdlib>
#include <initializer_list>

namespace breakwater {

namespace {
std::atomic<int> interrupted = 0;  // free of locks, so a handler may set it, and any thread may read it
std::atomic<bool> are_interrupts_caught = false;
}  // namespace

bool was_interrupted() { return interrupted != 0; }

void catch_interrupts() {
  are_interrupts_caught = true;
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

void interrupt_after(std::chrono::milliseconds time, const std::string& line, int exit_code) {
  static const std::string kLine = line;
  static const int kExitCode = exit_code;
  std::signal(SIGALRM, [](int) {
    [[maybe_unused]] const ssize_t written = ::write(STDERR_FILENO, kLine.data(), kLine.size());
    if (!are_interrupts_caught) std::_Exit(kExitCode);
    interrupted = 1;
  });
  const itimerval timer{{}, {time.count() / 1000, time.count() % 1000 * 1000}};
  ::setitimer(ITIMER_REAL, &timer, nullptr);
}

}  // namespace breakwater
