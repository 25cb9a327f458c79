#include "core/quorum.hpp"

#include <bit>

#include "core/assert.hpp"
#include "core/mutant.hpp"

namespace breakwater {

namespace {

std::uint64_t ids_below(std::uint32_t limit) {
  return limit >= Quorums::kIdLimit ? UINT64_MAX : (std::uint64_t{1} << limit) - 1;
}
ReplicaId lowest_of(std::uint64_t ids) { return ReplicaId(static_cast<std::uint32_t>(std::countr_zero(ids))); }

}  // namespace

Quorums Quorums::byzantine(std::uint32_t n) {
  const std::uint32_t f = (n - 1) / 3;
  const std::uint32_t quorum = mutant(Mutant::quorum_2f_plus_1) ? 2 * f + 1 : (n + f + 2) / 2;
  // Only the lab has three replicas. Its weak quorum is sized for one Byzantine replica, though f = 0 tolerates none.
  const std::uint32_t weak = n == 3 ? 2 : f + 1;
  return {n, f, quorum, weak, ids_below(n), ReplicaId(0)};
}

Quorums Quorums::crash(std::uint32_t n) { return {n, (n - 1) / 2, n / 2 + 1, 1, ids_below(n), ReplicaId(0)}; }

Quorums Quorums::among(const std::set<ReplicaId>& ids, ReplicaId leads_first) const {
  BW_ASSERT(ids.size() == n && ids.contains(leads_first) && ids.rbegin()->value < kIdLimit);
  Quorums out{n, f, quorum, weak, 0, leads_first};
  for (const ReplicaId id : ids) out.members |= std::uint64_t{1} << id.value;
  return out;
}

std::vector<ReplicaId> Quorums::ids() const {
  std::vector<ReplicaId> out;
  out.reserve(n);
  for (std::uint64_t rest = members; rest != 0; rest &= rest - 1) out.push_back(lowest_of(rest));
  return out;
}

ReplicaId Quorums::in_turn(std::uint64_t turn) const {
  std::uint64_t rest = members;
  for (std::uint64_t skipped = (index_of(first) + turn % n) % n; skipped > 0; --skipped) rest &= rest - 1;
  return lowest_of(rest);
}

std::uint32_t Quorums::index_of(ReplicaId id) const {
  return static_cast<std::uint32_t>(std::popcount(members & ids_below(id.value)));
}

std::uint32_t Quorums::replies_needed() const { return weak - (mutant(Mutant::f_replies) ? 1 : 0); }

}  // namespace breakwater
