// The contradictions among the replicas' reports. In each of them, at least one of the two replicas is faulty, or else
// agreement is broken. A liar can only add disputes that it is a party to.
#pragma once

#include "admin/health/group_status.hpp"

namespace breakwater {

struct Disputes {
  // The lower id comes first. A replica is paired with itself if it is convicted, or reports its own state as wrong.
  using Pair = std::pair<ReplicaId, ReplicaId>;

  // Takes the reports that are about `configuration`.
  Disputes(const GroupStatus& group, const Configuration& configuration);

  // The size of the smallest set of replicas that includes `known`, and has a party to each dispute. It counts no
  // further than `tolerated` + 1.
  std::uint32_t fewest_liars(const std::set<ReplicaId>& known = {}) const;
  // True if states differ, and neither convicted members nor those that the group tolerates explain it.
  bool show_fork() const;
  // The other replicas whose states have differed from this one's.
  std::set<ReplicaId> differing_from(ReplicaId id) const;
  // True if its state was wrong, provided that the disputes do not exceed the fault bound.
  bool is_outvoted(ReplicaId id) const { return states.contains({id, id}) || differing_from(id).size() > tolerated; }

  std::uint32_t tolerated;                // how many replicas may lie or compute wrongly; none if nothing is signed
  std::map<Pair, SequenceNumber> states;  // their states differed after this slot
  std::set<Pair> accusations;             // one says that it holds evidence against the other
};

}  // namespace breakwater
