// The machine resources that a measured group uses.
#pragma once

#include <map>

#include "app/admin/process/live_group.hpp"
#include "bench/live/cpu_times.hpp"
#include "sdk/client/client_proxy.hpp"

namespace breakwater {

// Measures from the time of construction. `group` must outlive this object. One thread.
class ResourceUsage {
 public:
  // `attacker`: a replica of the group, or another process; -1 for none.
  explicit ResourceUsage(const LiveGroup& group, pid_t attacker = -1);

  struct Figures {
    double replica_cpus = 0;                // seconds of processor time per second, for all replicas
    double attacker_cpus = 0;               // the same for the attacker
    double others_share = 0;                // the share of the machine that other machines and other processes took
    std::uint64_t memory_growth_bytes = 0;  // the largest rise in a correct replica's peak memory
  };
  // A replica that started meanwhile counts in all figures except memory. A replica that has ended is not counted.
  Figures until_now() const;

 private:
  struct Sample {
    std::map<pid_t, double> cpu_us;  // of replicas, the attacker, and this process
    std::map<pid_t, std::uint64_t> peaks;
    MachineTime machine;
  };
  Sample sample() const;

  const LiveGroup& group_;
  const pid_t attacker_;
  const Sample before_;
  const ClientProxy::Clock::time_point since_;
};

}  // namespace breakwater
