// Audits a simulated cluster after its run, and checks the audit's findings against what really happened.
#pragma once

#include <map>
#include <optional>

#include "audit/audit.hpp"
#include "lab/sim/cluster/cluster.hpp"
#include "lab/sim/oracles/oracles.hpp"

namespace breakwater::sim {

// What the audit knows about the group of the simulated cluster `world`, which must outlive the result.
audit::AuditedGroup audited_group(const Cluster& world);

// Returns those of the report's uncertainties for which the cluster's faults and disks give no reason. The group must
// have kept its promises, and its correct members must have caught up.
std::vector<audit::Uncertainty> unexplained_uncertainties(const Cluster& world, const audit::Report& report);

// Audits the cluster's stores twice: unchanged, and with one store damaged, missing, or invented by a liar. Compares
// the findings with what really happened. Does not change the cluster. The audit must not:
// - accuse a correct replica, or report damage in an intact store;
// - say "safe" if an available store contradicts that, or a damaged store might, or if it has recomputed no sales;
// - say "violated" if the group kept its promises.
class AuditOracle {
 public:
  // `decided_twice`: slots for which correct replicas ever archived certificates of two batches.
  AuditOracle(Cluster& world, bool may_be_unsafe, const std::set<SequenceNumber>& decided_twice)
      : world_(world),
        may_be_unsafe_(may_be_unsafe),
        random_(world.options().seed * 15485863 + 11),
        decided_twice_(decided_twice) {}

  std::optional<Violation> run();
  audit::Report report() const;

 private:
  using Disks = std::map<std::uint32_t, MemoryDisk>;

  Disks copy_disks() const;
  std::optional<Violation> run_across_reconfigurations() const;
  audit::Report audit_across_reconfigurations() const;
  audit::Report run_audit(Disks& disks) const;
  std::string find_error(const audit::Report& report, std::optional<std::uint32_t> altered) const;
  std::string alter(MemoryDisk& disk, std::uint32_t id, const Disks& disks);
  MemoryDisk forged_store(MemoryDisk& genuine, std::uint32_t id) const;

  Cluster& world_;
  const bool may_be_unsafe_;
  Random random_;
  const std::set<SequenceNumber>& decided_twice_;
};

}  // namespace breakwater::sim
