// If one replica's state differs from the others', either it is faulty, or more than f others have deceived it.
// The reports look the same in both cases. Two commit certificates for one slot prove the second.
#pragma once

#include "admin/health/disputes.hpp"

namespace breakwater {

// If states differ, it reads the log window before the first difference from the replicas' archives, as a learner does,
// and checks the signatures where they differ. It gives up after `timeout`, and finds nothing without a reader's or an
// operator's key. So only an audit can show that no conflict exists. Throws UserError.
std::optional<ProvenConflict> find_conflict(const ClusterDir& cluster, const Disputes& disputes,
                                            std::chrono::milliseconds timeout);

}  // namespace breakwater
