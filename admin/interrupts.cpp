#include "admin/interrupts.hpp"

#include <fmt/format.h>
#include <sys/time.h>
#include <unistd.h>

#include <atomic>
#include <csignal>
#include <cstdlib>
#include <iostream>
#include <thread>
#include <utility>

#include "admin/progress_screen.hpp"
#include "core/text/printable.hpp"
#include "node/monitoring/log_queue.hpp"
#include "node/monitoring/systemd.hpp"
#include "node/os/signals.hpp"
#include "sdk/config/user_error.hpp"
#include "store/files/system_errors.hpp"

namespace breakwater {

namespace {
std::atomic<int> interrupted = 0;  // lock-free, so a signal handler may set it, and any thread may read it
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
  for (const int number : {SIGPIPE, SIGUSR1, SIGUSR2}) std::signal(number, SIG_IGN);
}

bool may_pass(const std::exception& error) {
  if (const auto* const own = dynamic_cast<const UserError*>(&error)) return own->is_transient;
  const auto* const of_system = dynamic_cast<const std::system_error*>(&error);
  return of_system != nullptr && is_transient_errno(of_system->code().value());
}

int run_as_daemon(const std::function<int()>& work) {
  use_signals_of_daemon();
  const ExitOnStopSignal until_they_are_caught;
  end_silence_watch();
  queue_stderr();
  for (std::string announced; !was_interrupted(); std::this_thread::sleep_for(std::chrono::milliseconds(500))) {
    std::string cause;
    try {
      return work();
    } catch (const UserError& error) {
      if (!may_pass(error)) throw;
      cause = error.what();
    } catch (const std::system_error& error) {
      if (!may_pass(error)) throw;
      cause = fmt::format("{}; {}", error.what(), fix_for_errno(error.code().value()));
    }
    if (std::exchange(announced, cause) == cause) continue;
    std::cerr << fmt::format("breakwater: waiting, and trying again: {}\n", printable(cause));
    notify_systemd("READY=1\nSTATUS=waiting: " + printable(cause));
  }
  return 0;
}

void exit_on_next_interrupt() {
  for (const int number : {SIGINT, SIGTERM, SIGQUIT}) std::signal(number, [](int got) { std::_Exit(128 + got); });
}

void interrupt_after(std::chrono::milliseconds time, const std::string& line, int exit_code) {
  static const std::string kLine = fmt::format("{}{}", line_eraser(), line);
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
