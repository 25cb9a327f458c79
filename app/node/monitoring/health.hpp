// What a replica says about itself on its own host: to `breakwater health`, which needs no key, and to systemd.
#pragma once

#include <sys/types.h>

#include <chrono>

#include "net/codec/codec.hpp"

namespace breakwater {

// Describes the replica in one line. app/admin/health/diagnosis.hpp judges it.
std::string describe_replica(const StatusReport& report);

// Any user of the host may ask, so the report holds no events and no figures of the load. The event loop answers, so a
// replica that hangs is silent. One thread; one for each process.
class HealthListener {
 public:
  HealthListener();
  ~HealthListener();
  HealthListener(const HealthListener&) = delete;
  HealthListener& operator=(const HealthListener&) = delete;

  bool is_open() const { return listener_ >= 0; }
  // Answers a few waiting connections. It never blocks, and reads nothing from them.
  void answer(const StatusReport& report) const;

 private:
  int listener_;
};

// Asks the replica that runs as that process. Returns nothing if it has not answered in time.
std::optional<StatusReport> ask_health(pid_t pid, std::chrono::milliseconds timeout);

}  // namespace breakwater
