// Adds clients, gives them new keys and revokes them. All functions throw GroupCommandError or UserError.
#pragma once

#include "admin/reconfig/operator_session.hpp"

namespace breakwater {

void expect_client_name(const std::string& name);

// Returns keys that, by cluster.toml, the client has never had. Reuses its spare (next) keys, or else makes new ones.
PublicKeys unused_client_keys(const ClusterDir& cluster, const std::string& name);

// `request` is a key request file; if empty, this machine makes the keys, in clients/NAME. Each returns the new entry.
Clients::value_type add_client(OperatorSession& session, const std::string& name, ClientRole role,
                               const std::string& request);
Clients::value_type rotate_client(OperatorSession& session, const std::string& name, const std::string& request);
Clients::value_type revoke_client(OperatorSession& session, const std::string& name);

// Approves a proposal about a client, which another operator has made.
Clients::value_type approve_for_client(OperatorSession& session, const Proposal& proposal);

// An operator who gave itself new keys may have missed the answer, and the replicas no longer accept its old keys.
// Returns true if the group takes the new ones; cluster.toml then names them.
bool finish_own_rotation(const ClusterDir& cluster, const std::string& name, std::ostream& progress);

}  // namespace breakwater
