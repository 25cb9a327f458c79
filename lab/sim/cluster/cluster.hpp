// A group of replicas in one process: the nodes and clients that we ship, over a virtual network, disk and clock.
#pragma once

#include "lab/sim/cluster/fault_injection.hpp"

namespace breakwater::sim {

// One simulated cluster. It owns the hosts, clients and network, and advances their time. A run is deterministic: it
// follows from the options and the calls. The cluster and all its parts belong to one thread.
class Cluster {
 public:
  explicit Cluster(ClusterOptions options);
  Cluster(const Cluster&) = delete;

  const ClusterOptions& options() const { return context_.options; }
  Context& context() { return context_; }
  Hooks& hooks() { return context_.hooks; }
  const Group& group() const { return group_; }
  Network& network() { return network_; }
  const Network& network() const { return network_; }
  // A replica's id is also the index of its host. Twins (second processes of replicas) come after all other hosts.
  Host& host(std::uint32_t index) { return hosts_[index]; }
  const Host& host(std::uint32_t index) const { return hosts_[index]; }
  std::uint32_t host_count() const { return static_cast<std::uint32_t>(hosts_.size()); }
  Clients& clients() { return clients_; }
  const Clients& clients() const { return clients_; }
  GroupChanges& group_changes() { return group_changes_; }
  Faults& faults() { return faults_; }
  const Faults& faults() const { return faults_; }

  std::uint64_t now_ms() const { return context_.now_ms(); }
  void run_for(std::uint64_t ms);
  // Runs until the condition holds. Returns false if `limit_ms` of virtual time pass first.
  bool run_until(const std::function<bool()>& condition, std::uint64_t limit_ms);
  bool all_answered() const { return clients_.open_submissions() == 0 && faults_.are_callers_done(); }

  // The observer must outlive the cluster. It is told at once about the replicas that are already up.
  void observe(Observer& observer);
  // Each correct replica gets an observer from `make`: now, and whenever it starts again. Call this only once.
  void observe_steps(MakeStepObserver make);
  // Checks the invariants of the correct replicas, up or down (invariants.cpp). The result is empty if they all hold.
  std::string violation() const;
  // Whether progress can still be expected, after the damage to real stores.
  bool survives_damage() const;
  // The first violation that the hosts and clients have found while they ran: of the rules for budgets and twins.
  const std::optional<Violation>& reported_violation() const { return context_.reported_violation; }

 private:
  void tick();
  void check_twin_reports();

  // Each part knows only the parts before it.
  Context context_;
  Group group_{context_.options};
  Network network_{context_};
  Hosts hosts_;
  Clients clients_{context_, group_, network_, hosts_};
  GroupChanges group_changes_{context_, group_.history(), hosts_, clients_};
  Faults faults_{context_, group_, network_, hosts_, clients_, group_changes_};
};

}  // namespace breakwater::sim
