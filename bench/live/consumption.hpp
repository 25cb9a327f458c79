// What a measured group takes of its machine.
#pragma once

#include <map>

#include "bench/live/cpu_times.hpp"
#include "harbor/live_group.hpp"

namespace breakwater {

// From its making on. `group` must outlive it. One thread.
class Consumption {
 public:
  // `attacker`: a replica of the group, or another process; -1 for none.
  explicit Consumption(const LiveGroup& group, pid_t attacker = -1);

  struct Figures {
    double replica_cpus = 0;   // seconds of processor time a second, of all replicas
    double attacker_cpus = 0;  // likewise, of the attacker
    double others_share = 0;   // of the machine: taken by other machines, and by other processes on this one
    std::uint64_t memory_growth_bytes = 0;  // how far the peak of a replica rose that does not attack; the most
  };
  // A replica that was started meanwhile counts in all but memory; one that has ended counts no more.
  Figures until_now() const;

 private:
  struct Look {
    std::map<pid_t, double> cpu_us;  // of replicas, the attacker, and this process
    std::map<pid_t, std::uint64_t> peaks;
    MachineTime machine;
  };
  Look look() const;

  const LiveGroup& group_;
  const pid_t attacker_;
  const Look before_;
  const Client::Clock::time_point since_;
};

}  // namespace breakwater
