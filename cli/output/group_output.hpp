// What the commands `group` and `client` print, and how they end.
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

Json member_json(const Member& member, std::string_view role);
// Without "name", "from", "to" and "members".
Json configuration_json(const Configuration& configuration);
// `with_own_keys` are the members whose keys do not come from the replica that has their id now.
Json plan_json(const PlannedChange& plan, const Configuration& present, const std::set<ReplicaId>& with_own_keys);
Json clients_json(const Clients& clients);

// "pbft, 4 replicas, protocol version 5; 1 of 4 may lie or crash"
std::string summary(const Configuration& configuration);
std::string address_text(const Member& member);
void print_member_line(const Member& member, std::string_view remark);
void print_plan(const PlannedChange& plan, const Configuration& present, const std::set<ReplicaId>& with_own_keys);
// These two are for a plan that somebody else made. Only the members can tell whether it names their keys, and they
// tell only operators.
void print_checked_plan(OperatorSession& session, const PlannedChange& plan);
Json checked_plan_json(OperatorSession& session, const PlannedChange& plan);
void print_client(const GlobalOptions& options, const Clients::value_type& client);

}  // namespace breakwater::cli
