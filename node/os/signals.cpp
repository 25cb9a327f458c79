#include "node/os/signals.hpp"

#include <unistd.h>

#include <atomic>
#include <csignal>

#include "node/os/replica_lock.hpp"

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

}  // namespace

void ignore_incidental_signals() {
  for (const int number : {SIGHUP, SIGPIPE, SIGUSR1, SIGUSR2, SIGTTOU}) std::signal(number, SIG_IGN);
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
