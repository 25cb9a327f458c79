#include "admin/health/disputes.hpp"

#include <algorithm>

#include "audit/fault_margin.hpp"

namespace breakwater {

namespace {

// Whether some set of `size` replicas contains at least one replica of each pair (a vertex cover).
bool has_cover(const std::set<Disputes::Pair>& pairs, std::uint32_t size) {
  if (pairs.empty() || size == 0) return pairs.empty();
  return std::ranges::any_of(std::set{pairs.begin()->first, pairs.begin()->second}, [&](ReplicaId id) {
    std::set<Disputes::Pair> rest = pairs;
    std::erase_if(rest, [&](const Disputes::Pair& pair) { return pair.first == id || pair.second == id; });
    return has_cover(rest, size - 1);
  });
}

}  // namespace

Disputes::Disputes(const GroupStatus& group, const Configuration& configuration)
    : tolerated(tolerated_liars(configuration.quorums(), configuration.descriptor().signs)) {
  for (const ReplicaId id : group.convicted(configuration)) accusations.emplace(id, id);
  const auto has_state = [&](const StatusReport& r) {
    return is_about(configuration, r) && r.state_digest != Digest{};
  };
  const auto add = [&](const Pair& pair, SequenceNumber slot) {
    SequenceNumber& first = states.emplace(pair, slot).first->second;
    first = std::min(first, slot);
  };
  for (const auto& [id, report] : group.reports) {
    if (!is_about(configuration, report)) continue;
    for (const ReplicaId other : configuration.quorums().ids()) {
      const Pair pair{std::min(id, other), std::max(id, other)};
      if (report.suspects.contains(other)) accusations.insert(pair);
      if (report.mismatches.contains(other)) add(pair, report.mismatches.at(other));
      const auto theirs = group.reports.find(other);
      if (theirs == group.reports.end() || !has_state(report) || !has_state(theirs->second)) continue;
      if (theirs->second.executed == report.executed && theirs->second.state_digest != report.state_digest)
        add(pair, report.executed);
    }
  }
}

std::uint32_t Disputes::fewest_byzantine(const std::set<ReplicaId>& known) const {
  std::set<Pair> all = accusations;
  for (const auto& [pair, slot] : states) all.insert(pair);
  for (const ReplicaId id : known) all.emplace(id, id);

  std::uint32_t size = 0;
  while (size <= tolerated && !has_cover(all, size)) ++size;
  return size;
}

bool Disputes::show_fork() const {
  std::set<Pair> differing;
  for (const auto& [pair, slot] : states) {
    if (pair.first != pair.second) differing.insert(pair);
  }
  const auto is_between_unconvicted = [&](const Pair& pair) {
    return !accusations.contains({pair.first, pair.first}) && !accusations.contains({pair.second, pair.second});
  };
  return !has_cover(differing, tolerated) ||
         (fewest_byzantine() > tolerated && std::ranges::any_of(differing, is_between_unconvicted));
}

std::set<ReplicaId> Disputes::differing_from(ReplicaId id) const {
  std::set<ReplicaId> others;
  for (const auto& [pair, slot] : states) {
    if ((pair.first == id) != (pair.second == id)) others.insert(pair.first == id ? pair.second : pair.first);
  }
  return others;
}

}  // namespace breakwater
