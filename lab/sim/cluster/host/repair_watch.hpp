// The oracles for the fetch of a repair: no donor decides how long it takes, and it ends if each part is sound
// somewhere.
#pragma once

#include "lab/sim/cluster/host/host.hpp"

namespace breakwater::sim {

// Watches one process that repairs its store.
class RepairWatch {
 public:
  explicit RepairWatch(const Store& store);

  void heard(ReplicaId donor, std::uint64_t now_ms) { heard_ms_[donor] = now_ms; }
  // Counts a tick of a host that runs at full speed. Returns whether it has now waited too long for mere old slots.
  bool has_waited_too_long(const Quorums& quorums, std::uint64_t now_ms);

 private:
  bool lacks_only_old_slots_;
  std::map<ReplicaId, std::uint64_t> heard_ms_;
  std::uint64_t waited_ms_ = 0;
};

// Whether the damage to real stores has left the group what it needs for progress: all but f members, and each part
// that one of them lacks on another correct one.
bool survives_damage(const Hosts& hosts, const Chain& history, const ClusterOptions& options);

}  // namespace breakwater::sim
