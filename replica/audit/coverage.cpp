#include "replica/audit/coverage.hpp"

#include <algorithm>

namespace breakwater::audit {

namespace {

// Returns the first slot from which a store shows all that `member` decided in the ended `period`.
std::expected<SequenceNumber, Unseen::Why> seen_from(const Period& period, ReplicaId member,
                                                     std::span<const Witness> witnesses) {
  const SequenceNumber last = period.end->slot;
  std::optional<SequenceNumber> from;
  Unseen::Why why = Unseen::Why::missing;
  for (const Witness& store : witnesses) {
    // A store that did not vote here knows these slots only from others, even if it voted before and after.
    if (store.replica != member || !store.voted_in.contains(period.name())) continue;
    // The store of a replica that died looks like an old copy of one that went on.
    const bool is_complete = store.end >= last || (store.has_left && store.end > period.base());
    if (store.is_intact && is_complete) from = std::min(from.value_or(last.next()), store.holds_from);
    why = std::max(why, store.is_intact ? Unseen::Why::ends_early : Unseen::Why::damaged);
  }
  if (!from) return std::unexpected(why);
  return *from;
}

}  // namespace

Coverage coverage_of_ended(const Group& group, std::span<const Witness> witnesses) {
  Coverage coverage;
  std::map<ReplicaId, Unseen> unseen;
  for (const Period& period : group.periods()) {
    if (period.end == nullptr) break;
    const Configuration& configuration = period.chain_entry->configuration;
    for (const auto& [id, member] : configuration.replicas) {
      if (member.is_vacant() || period.end->slot == period.base()) continue;
      const auto seen = seen_from(period, id, witnesses);
      const SequenceNumber from = seen.value_or(period.end->slot.next());
      if (from > period.base().next()) coverage.from = std::max(coverage.from, from);
      if (!seen) unseen.insert_or_assign(id, Unseen{id, configuration.number, period.end->slot, seen.error()});
    }
    if (period.end->is_break) unseen.clear();  // those stores were given up, so bringing them would not help
  }
  for (const auto& [id, decisions] : unseen) coverage.unseen.push_back(decisions);
  return coverage;
}

}  // namespace breakwater::audit
