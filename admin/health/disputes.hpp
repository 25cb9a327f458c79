// Finds contradictions between replicas: disputes in their status reports, and proof of a fork in their certificates.
#pragma once

#include "admin/health/group_status.hpp"

namespace breakwater {

// The pairs of replicas whose status reports contradict each other. At least one of each pair is faulty, unless the
// group has forked. A Byzantine replica can only add disputes that it is part of.
struct Disputes {
  // The lower id comes first. A replica is paired with itself if it is convicted, or reports its own state as wrong.
  using Pair = std::pair<ReplicaId, ReplicaId>;

  // Uses only the reports about `configuration`.
  Disputes(const GroupStatus& group, const Configuration& configuration);

  // The fewest faulty replicas that explain all disputes: the size of the smallest set that includes `known` and one
  // replica of each pair. Returns at most `tolerated` + 1.
  std::uint32_t fewest_byzantine(const std::set<ReplicaId>& known = {}) const;
  // True if more states differ than the convicted members, or the tolerated number of faulty ones, can explain.
  bool show_fork() const;
  // The other replicas whose states have differed from this one's.
  std::set<ReplicaId> differing_from(ReplicaId id) const;
  // True if the replica's state was wrong, assuming that at most `tolerated` replicas are faulty.
  bool is_outvoted(ReplicaId id) const { return states.contains({id, id}) || differing_from(id).size() > tolerated; }

  std::uint32_t tolerated;                // how many replicas may lie or compute wrongly; none if nothing is signed
  std::map<Pair, SequenceNumber> states;  // pairs whose states differed, and after which slot
  std::set<Pair> accusations;             // pairs in which one claims evidence against the other
};

// Searches the replicas for proof of a fork: two commit certificates for one slot. Status reports cannot show a fork,
// because a faulty replica and one that more than f others have deceived both just report a different state.
// If the replicas' states differ, fetches their certificates for one log window of slots up to the difference, as a
// learner does, and verifies those that disagree. It gives up after `timeout`, and finds nothing without a reader's or
// an operator's key. So only an audit can show that no conflict exists. Throws UserError.
std::optional<ProvenConflict> find_conflict(const ClusterDir& cluster, const Disputes& disputes,
                                            std::chrono::milliseconds timeout);

}  // namespace breakwater
