// The faults that the steps of a scenario have given to the links between real processes.
#pragma once

#include <chrono>

#include "core/random.hpp"
#include "lab/scenario/scenario.hpp"
#include "net/codec/client.hpp"

namespace breakwater::scenario {

struct ProcessId {
  ReplicaId replica;
  bool is_twin = false;
  auto operator<=>(const ProcessId&) const = default;
};

// Only records the faults, as sim::Network does; ControlledGroup sends them to the processes. One thread.
class LiveNetwork {
 public:
  explicit LiveNetwork(const sim::ClusterOptions& options) : replicas_(options.replicas), random_(options.seed) {}

  void apply(const Partition& partition) { partition_ = partition; }
  void apply(Heal);
  // The caller guarantees a fault that parse() accepts for Target::live.
  void apply(const sim::FaultEvent& fault);
  // A clogged link holds its frames for a time. Reopens those whose time is over, and returns whether there were any.
  bool expire();

  LinkFault fault_of(ProcessId from, ProcessId to) const;
  bool is_healthy() const { return !partition_ && lasting_.empty() && clogged_until_.empty(); }

 private:
  void clog(std::uint32_t from, std::uint32_t to, std::uint64_t ms);

  std::uint32_t replicas_;
  Random random_;
  std::optional<Partition> partition_;
  std::vector<sim::FaultEvent> lasting_;  // until the network heals
  std::map<std::pair<std::uint32_t, std::uint32_t>, std::chrono::steady_clock::time_point> clogged_until_;
};

}  // namespace breakwater::scenario
