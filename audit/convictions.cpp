#include "audit/convictions.hpp"

#include <algorithm>

#include "audit/fault_margin.hpp"

namespace breakwater::audit {

namespace {

// Returns the members convicted before `period` (docs/protocol.md, "A conviction belongs to the member"). The period's
// configuration must record the conviction, or f+1 members must hold the evidence, which leaked old keys could forge.
std::set<ReplicaId> convicted_before(const AuditedGroup& group, const Period& period, const HeldConvictions& held) {
  if (period.chain_entry == nullptr) return {};
  const Configuration& configuration = period.chain_entry->configuration;
  std::set<ReplicaId> convicted = configuration.with_standing(Standing::convicted);
  if (!period.signatures) return convicted;

  const auto still_counts = [&](ReplicaId id, const Digest& lied_in) {
    const std::uint32_t then = group.chain()->named(lied_in)->configuration.number;
    return then < configuration.number && !group.chain()->is_cleared_after(then, id, configuration.number);
  };
  std::map<ReplicaId, std::set<ReplicaId>> accusers;
  for (const auto& [holder, convictions] : held) {
    for (const auto& [id, lied_in] : convictions) {
      if (configuration.member(holder) != nullptr && still_counts(id, lied_in)) accusers[id].insert(holder);
      if (accusers[id].size() >= configuration.quorums().weak) convicted.insert(id);
    }
  }
  return convicted;
}

bool is_compromised_by(const std::set<ReplicaId>& liars, const Period& period) {
  if (liars.empty()) return false;  // with any liar, the period has signatures or a chain entry
  const bool signs = period.signatures != nullptr;
  const Quorums quorums = signs ? period.signatures->quorums() : period.chain_entry->configuration.quorums();
  return fault_margin(quorums, signs, liars.size()).is_compromised;
}

}  // namespace

bool count_convictions(const AuditedGroup& group, const HeldConvictions& held, Report& report) {
  for (const Period& period : group.periods()) {
    std::set<ReplicaId> convicted;
    for (const EvidenceSummary& proof : report.evidence) {
      if (proof.first.statement.cluster == period.name()) convicted.insert(proof.accused());
    }
    (period.end == nullptr ? report.accused : report.accused_before).insert(convicted.begin(), convicted.end());

    convicted.merge(convicted_before(group, period, held));
    if (period.end == nullptr) report.liars = convicted;
    else if (is_compromised_by(convicted, period))
      report.fault_bound_exceeded.push_back({period.chain_entry->configuration.number, period.end->slot});
  }
  return is_compromised_by(report.liars, group.latest());
}

void add_known_liars(Report& report, const std::set<ReplicaId>& liars) {
  if (std::ranges::includes(report.liars, liars)) return;
  report.liars.insert(liars.begin(), liars.end());
  const Configuration& latest = report.chain->latest().configuration;
  const FaultMargin margin = fault_margin(latest.quorums(), latest.descriptor().signs, report.liars.size());
  if (report.violated() || !margin.is_compromised) return;
  report.verdict = Verdict::indeterminate;
  report.uncertainties.emplace_back(
      "more replicas are known to lie than the group can tolerate, and no store shows what they told clients");
}

}  // namespace breakwater::audit
