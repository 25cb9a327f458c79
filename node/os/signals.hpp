// Signal handling for a long-running process. Each function sets the handling for the whole process.
#pragma once

#include <optional>

namespace breakwater {

class ReplicaLock;

// Ignores the signals of terminals, log rotation and closed pipes: SIGHUP, SIGPIPE, SIGUSR1, SIGUSR2 and SIGTTOU. But
// if the process runs in the foreground of a terminal that closes, it gets SIGTERM, unless it was started under
// `nohup`.
void use_signals_of_daemon();

// While this object exists, SIGTERM and SIGINT end the process at once with exit code 0, and remove the pid file of
// `lock`. That is as safe as a crash, and a slow start cannot delay it. Afterwards, they only set noted_stop_signal().
class ExitOnStopSignal {
 public:
  explicit ExitOnStopSignal(const ReplicaLock* lock = nullptr);
  ~ExitOnStopSignal();
  ExitOnStopSignal(const ExitOnStopSignal&) = delete;
  ExitOnStopSignal& operator=(const ExitOnStopSignal&) = delete;
};

// Returns the stop signal that was noted, if any.
std::optional<int> noted_stop_signal();

}  // namespace breakwater
