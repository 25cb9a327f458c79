// Lets a starting replica wait out a problem of its host: a missing address, a port in use, a full disk, a ulimit.
#pragma once

#include <spdlog/logger.h>

#include "node/monitoring/health.hpp"
#include "node/os/clocks.hpp"
#include "node/os/replica_lock.hpp"

namespace breakwater {

// For a replica that does not run yet. `log` must outlive it.
class HostWaiter {
 public:
  explicit HostWaiter(spdlog::logger& log) : log_(log) {}

  // Takes the directory's lock, waiting for a holder that is exiting or hangs. False if a live replica holds it.
  bool take(ReplicaLock& lock, const std::filesystem::path& data_dir, const Clocks& clocks);

  // Pauses before the next attempt. Meanwhile the log, systemd and `health` show `cause`: the problem and its fix.
  void pause(const std::string& cause, HealthListener& health);

 private:
  void announce(const std::string& cause);

  spdlog::logger& log_;
  std::string announced_;
};

// Throws std::system_error unless this process can start `threads` more threads, and open a few files. Without them,
// ZeroMQ would abort, and a key file would seem to be missing.
void expect_resources(std::size_t threads);

}  // namespace breakwater
