#include "lab/sim/cluster/group_changes.hpp"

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

  // The one case in which a host needs its operator: each other host that it knows has left the group, or has missed
  // the change too and is no member any more.
  const auto is_outdated = [&](const Host& host) {
    return host.is_up() && host.reconfigurator().chain().latest().name != history_.latest().name;
  };
  const auto is_member = [&](ReplicaId id) { return history_.latest().configuration.replicas.contains(id); };
  for (Host& host : hosts_) {
    if (!is_outdated(host)) continue;
    const auto cannot_tell = [&](const auto& other) {
      const Host& known = hosts_[other.first.value];
      return &known == &host || known.is_free() || (is_outdated(known) && !is_member(other.first));
    };
    if (std::ranges::all_of(host.reconfigurator().chain().latest().configuration.replicas, cannot_tell))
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
  if (!context_.options.may_change) return true;  // the plan keeps to the budget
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
