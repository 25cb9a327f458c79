// Searches the replicas for proof of a fork: two commit certificates for one slot. Status reports cannot show a fork,
// because a faulty replica and one that more than f others have deceived both just report a different state.
#pragma once

#include "admin/health/disputes.hpp"

namespace breakwater {

// If the replicas' states differ, fetches their certificates for one log window of slots up to the difference, as a
// learner does, and verifies those that disagree. It gives up after `timeout`, and finds nothing without a reader's or
// an operator's key. So only an audit can show that no conflict exists. Throws UserError.
std::optional<ProvenConflict> find_conflict(const ClusterDir& cluster, const Disputes& disputes,
                                            std::chrono::milliseconds timeout);

}  // namespace breakwater
