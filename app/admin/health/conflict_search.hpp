// If one PBFT replica's state differs from the others', either it is faulty, or more than f others have deceived it.
// The reports look the same in both cases. Two commit certificates for one slot prove the second.
#pragma once

#include "app/admin/health/group_status.hpp"

namespace breakwater {

// Reads the log window up to slot `last` from the archives of `replicas`, as a learner does, and checks the signatures
// where they differ. It gives up after `timeout`, and finds nothing without a reader's or an operator's key. So only an
// audit can show that no conflict exists. Throws UserError.
std::optional<ProvenConflict> find_conflict(const ClusterDir& cluster, const std::set<ReplicaId>& replicas,
                                            SequenceNumber last, std::chrono::milliseconds timeout);

}  // namespace breakwater
