// Queries the group without a client key, for when the group may no longer accept the keys on this machine.
#pragma once

#include "admin/reconfig/operator_session.hpp"

namespace breakwater {

// Whether a quorum votes, or the group has moved to a later configuration, which is then written to cluster.toml.
bool answers_anonymous_query(const ClusterDir& cluster, std::chrono::milliseconds timeout);

// Replicas ignore revoked and replaced keys. If that is why the session gets no answer, returns advice on the fix.
std::optional<std::string> explain_no_answer(OperatorSession& session);

}  // namespace breakwater
