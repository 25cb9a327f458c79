// What the commands `group` and `client` share: how they describe members, plans and clients, and how they fail.
#pragma once

#include "admin/reconfig/operator_session.hpp"
#include "cli/app.hpp"
#include "cli/output/output.hpp"

namespace breakwater::cli {

// Runs `work`. If that throws GroupCommandError, it prints the reason and returns the matching exit code.
int run_group_command(const GlobalOptions& options, const std::function<void()>& work);

// Returns `as`, or else the name of an operator whose key is on this machine.
std::string operator_name(const ClusterDir& cluster, const std::string& as);
// Like run_group_command(), but locks the cluster directory and gives `work` a session of that operator.
int as_operator(const GlobalOptions& options, const std::string& as, const std::function<void(OperatorSession&)>& work);

// Returns the gap of a change that these replicas have not confirmed, or none if there are no such replicas.
std::vector<Gap> unconfirmed_by(const std::set<ReplicaId>& ids, const ClusterDir& cluster);

Json member_json(const Member& member, std::string_view role);
// `group show` adds the fields "name", "from", "to" and "members" to this.
Json configuration_json(const Configuration& configuration);

// Returns text such as "pbft, 4 replicas, protocol version 7; 1 of 4 may lie or crash".
std::string summary(const Configuration& configuration);
std::string address_text(const Member& member);
// A row of a table of members: the id, the address, and `remark`.
std::string member_row(const Member& member, std::string_view remark);

// Describes how the planned configuration differs from the present one. `with_own_keys` are the members whose planned
// keys do not come from the replica that has their id now, so the operator should compare their fingerprints.
CommandResult plan_result(const PlannedChange& plan, const Configuration& present,
                          const std::set<ReplicaId>& with_own_keys);
// Like plan_result(), for another operator's plan. An operator first asks the members whether it names their keys.
CommandResult checked_plan_result(OperatorSession& session, const PlannedChange& plan);
CommandResult client_result(const Clients::value_type& client);

}  // namespace breakwater::cli
