// Asks the group as an anonymous peer, because a running group may no longer take the keys that are on this machine.
#pragma once

#include "admin/reconfig/operator_session.hpp"

namespace breakwater {

// Whether a quorum votes, or the group has gone on to a later configuration. That one is written to cluster.toml.
bool answers_anonymous_query(const ClusterDir& cluster, std::chrono::milliseconds timeout);

// Replicas ignore keys that no longer count. If that is why the session gets no answer, this returns the fix.
std::optional<std::string> explain_no_answer(OperatorSession& session);

}  // namespace breakwater
