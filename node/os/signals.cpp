#include "node/os/signals.hpp"

#include <fcntl.h>
#include <unistd.h>

#include <algorithm>
#include <atomic>
#include <csignal>
#include <system_error>
#include <thread>

#include "node/os/replica_lock.hpp"
#include "store/files/file_descriptor.hpp"

namespace breakwater {

namespace {

// These are lock-free, so a signal handler may use them.
std::atomic<int> noted_signal = 0;
std::atomic<bool> exits_on_signal = false;
std::atomic<const ReplicaLock*> lock_to_leave = nullptr;

void on_stop_signal(int number) {
  noted_signal = number;
  if (!exits_on_signal) return;
  if (const ReplicaLock* const lock = lock_to_leave) lock->remove_pid_file();
  ::_exit(0);
}

// SIGHUP cannot tell a closed terminal from log rotation, and a shell may send it before the terminal is gone. So this
// asks the terminal itself: tcgetpgrp(3) fails once it has hung up, or its session has ended.
void stop_when_closed(const FileDescriptor& terminal) {
  constexpr std::chrono::milliseconds kPause{250};
  // A shell takes the foreground back just before it exits. So only this many polls in a row mean the background.
  constexpr int kPollsForBackground = 3;
  int polls_in_background = ::tcgetpgrp(terminal.get()) == ::getpgrp() ? 0 : kPollsForBackground;
  for (pid_t foreground = 0; (foreground = ::tcgetpgrp(terminal.get())) >= 0; std::this_thread::sleep_for(kPause))
    polls_in_background = foreground == ::getpgrp() ? 0 : std::min(polls_in_background + 1, kPollsForBackground);
  if (polls_in_background < kPollsForBackground) ::kill(::getpid(), SIGTERM);
}

void watch_terminal() {
  FileDescriptor terminal(::open("/dev/tty", O_RDONLY | O_NONBLOCK | O_CLOEXEC));
  try {
    if (terminal.is_open()) std::thread(stop_when_closed, std::move(terminal)).detach();
  } catch (const std::system_error&) {  // NOLINT(bugprone-empty-catch): a daemon reports a lack of threads by itself
  }
}

}  // namespace

void use_signals_of_daemon() {
  const bool is_under_nohup = std::signal(SIGHUP, SIG_IGN) == SIG_IGN;
  for (const int number : {SIGPIPE, SIGUSR1, SIGUSR2, SIGTTOU}) std::signal(number, SIG_IGN);
  if (!is_under_nohup) watch_terminal();
}

ExitOnStopSignal::ExitOnStopSignal(const ReplicaLock* lock) {
  lock_to_leave = lock;
  exits_on_signal = true;
  sigset_t blocked;  // the parent may have blocked these signals
  sigemptyset(&blocked);
  for (const int number : {SIGTERM, SIGINT}) {
    std::signal(number, on_stop_signal);
    sigaddset(&blocked, number);
  }
  ::pthread_sigmask(SIG_UNBLOCK, &blocked, nullptr);
  if (noted_signal != 0) on_stop_signal(noted_signal);
}

ExitOnStopSignal::~ExitOnStopSignal() { exits_on_signal = false; }

std::optional<int> noted_stop_signal() {
  const int number = noted_signal;
  return number != 0 ? std::optional(number) : std::nullopt;
}

}  // namespace breakwater
