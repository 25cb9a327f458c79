// What a replica says about itself on its own host: to `breakwater health`, which needs no key, and to systemd.
#pragma once

#include <sys/types.h>

#include <chrono>

#include "core/engine.hpp"
#include "core/quorum.hpp"

namespace breakwater {

struct Health {
  bool is_healthy = false;  // about this replica alone, not about the group
  std::string line;
};

Health health_of(const EngineStatus& status, const std::set<ReplicaId>& unheard, const Quorums& quorums);

// Any user of the host may ask, and learns only that line. The event loop answers, so a replica that hangs is silent.
// One thread; one for each process.
class HealthListener {
 public:
  HealthListener();
  ~HealthListener();
  HealthListener(const HealthListener&) = delete;
  HealthListener& operator=(const HealthListener&) = delete;

  bool is_open() const { return listener_ >= 0; }
  // Answers a few waiting connections. It never blocks, and reads nothing from them.
  void answer(const Health& health) const;

 private:
  int listener_;
};

// Asks the replica that runs as that process. Returns nothing if it has not answered in time.
std::optional<Health> ask_health(pid_t pid, std::chrono::milliseconds timeout);

}  // namespace breakwater
