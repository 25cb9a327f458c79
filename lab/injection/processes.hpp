// What a fault can do to the processes of a group, simulated or real.
#pragma once

#include <string>

#include "breakwater/types.hpp"

namespace breakwater {

// A function with a result returns whether it has changed anything.
class Processes {
 public:
  virtual ~Processes() = default;

  virtual bool crash(ReplicaId id) = 0;
  virtual void kill_all() = 0;
  // A process that runs dies first. With amnesia, it keeps only its key.
  virtual void restart(ReplicaId id, bool has_amnesia) = 0;
  virtual void start_stopped() = 0;  // all that can start
  virtual bool pause(ReplicaId id, std::uint64_t ms) = 0;
  virtual bool wipe_store(ReplicaId id) = 0;  // the replica then stays down
  virtual void start_twin(ReplicaId id) = 0;
  virtual void set_strategy(ReplicaId id, const std::string& strategy) = 0;  // an empty text ends it
  // Starts the stopped processes, heals the links, and repairs clocks and disks. Strategies stay.
  virtual void recover() = 0;
};

}  // namespace breakwater
