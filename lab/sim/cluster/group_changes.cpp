#include "lab/sim/cluster/group_changes.hpp"

#include "replica/replica.hpp"

namespace breakwater::sim {

const Operator& GroupChanges::start(Change change, std::optional<Proposal> proposal) {
  BW_ASSERT(context_.options.may_change);
  const auto reserve_budget = [this](const PlannedChange& plan) {
    if (!is_within_budget(plan.next, plan.absent)) return false;
    plans_.push_back(plan);
    return true;
  };
  return operators_.emplace_back(context_, hosts_, clients_, reserve_budget, std::move(change), std::move(proposal));
}

void GroupChanges::tick() {
  for (Operator& each : operators_) each.act();

  // A host needs its operator only if it cannot find the group by itself.
  for (Host& host : hosts_) {
    if (!host.is_up() || host.reconfigurator().chain().latest().name == history_.latest().name) continue;
    const ChainEntry& known = host.reconfigurator().chain().latest();
    const PlannedChange* const plan = host.is_repairing() ? nullptr : host.replica().group().plan();
    const auto can_ask = [&](const Configuration& asked) { return tells_of_changes(asked, hosts_, history_, &host); };
    if (!can_ask(known.configuration) && !(plan != nullptr && plan->ends == known.name && can_ask(plan->next)))
      host.restart_with(history_);
  }
}

bool GroupChanges::has_begun() const {
  return std::ranges::all_of(history_.latest().configuration.replicas, [&](const auto& entry) {
    const Host& host = hosts_[entry.first.value];
    return host.is_faulty(entry.second) || (host.is_up() && host.reconfigurator().member_role() == MemberRole::votes &&
                                            host.reconfigurator().chain().latest().name == history_.latest().name);
  });
}

bool GroupChanges::is_within_budget(const Configuration& configuration, const std::set<ReplicaId>& faulty) const {
  const auto counts = [&](const auto& entry) {
    return faulty.contains(entry.first) || hosts_[entry.first.value].is_faulty(entry.second);
  };
  return std::ranges::count_if(configuration.replicas, counts) <= configuration.quorums().f;
}

// A configuration must stay within f faults from the time that it is planned until the next configuration has begun.
bool GroupChanges::may_lose(const Host& host) const {
  // It may have the last sound copy of a part that another member lacks.
  const auto needs_donor = [&](const Host& other) {
    return &other != &host && !other.is_free() && other.has_losses() &&
           history_.latest().configuration.member(other.id()) != nullptr;
  };
  if (std::ranges::any_of(hosts_, needs_donor)) return false;
  if (!context_.options.may_change) return true;  // a seed loses at most f stores
  if (host.is_free()) return false;
  const std::deque<ChainEntry>& entries = history_.entries();
  if (entries.size() > 1 && !has_begun() && !is_within_budget(entries[entries.size() - 2].configuration, {host.id()}))
    return false;
  return is_within_budget(entries.back().configuration, {host.id()}) &&
         std::ranges::all_of(plans_, [&](PlannedChange plan) {
           plan.absent.insert(host.id());
           return plan.ends != entries.back().name || is_within_budget(plan.next, plan.absent);
         });
}

}  // namespace breakwater::sim
