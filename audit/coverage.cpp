#include "audit/coverage.hpp"

#include <algorithm>

namespace breakwater::audit {

namespace {

// Returns the first slot from which a store shows all that `member` decided in the ended `period`.
std::expected<SequenceNumber, CoverageGap::Why> seen_from(const Period& period, ReplicaId member,
                                                          std::span<const StoreCoverage> store_coverages) {
  const SequenceNumber last = period.end->slot;
  std::optional<SequenceNumber> from;
  CoverageGap::Why why = CoverageGap::Why::missing;
  for (const StoreCoverage& store : store_coverages) {
    // A store that did not vote in this period knows its slots only from others, even if it voted before and after.
    if (store.replica != member || !store.voted_in.contains(period.name())) continue;
    // A store that ends early is not enough: it may be an old copy, from a replica that went on deciding.
    const bool is_complete = store.end >= last || (store.has_left && store.end > period.base());
    if (store.is_intact && is_complete) from = std::min(from.value_or(last.next()), store.holds_from);
    why = std::max(why, store.is_intact ? CoverageGap::Why::ends_early : CoverageGap::Why::damaged);
  }
  if (!from) return std::unexpected(why);
  return *from;
}

}  // namespace

Coverage coverage_of_ended(const AuditedGroup& group, std::span<const StoreCoverage> store_coverages) {
  Coverage coverage;
  std::map<ReplicaId, CoverageGap> gaps;
  for (const Period& period : group.periods()) {
    if (period.end == nullptr) break;
    const Configuration& configuration = period.chain_entry->configuration;
    for (const auto& [id, member] : configuration.replicas) {
      if (member.is_vacant() || period.end->slot == period.base()) continue;
      const auto seen = seen_from(period, id, store_coverages);
      const SequenceNumber from = seen.value_or(period.end->slot.next());
      if (from > period.base().next()) coverage.from = std::max(coverage.from, from);
      if (!seen) gaps.insert_or_assign(id, CoverageGap{id, configuration.number, period.end->slot, seen.error()});
    }
  }
  for (const auto& [id, gap] : gaps) coverage.coverage_gaps.push_back(gap);
  return coverage;
}

}  // namespace breakwater::audit
