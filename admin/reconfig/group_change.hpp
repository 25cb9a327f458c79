// Changes a group's configuration: the steps of `group change` (docs/design/reconfig.md, "Configurations").
#pragma once

#include "admin/health/group_status.hpp"
#include "admin/reconfig/change_options.hpp"
#include "admin/reconfig/operator_session.hpp"

namespace breakwater {

struct ChangeResult {
  ChainEntry chain_entry;      // the configuration that has begun
  std::set<ReplicaId> voting;  // its members that report that they vote
  std::vector<Member> left;    // removed members, whose hosts may be switched off
  // From the request to the first decision of the new configuration; 0 if an earlier run sent the request.
  std::chrono::milliseconds took;
};

// Makes the change. `on_plan` gets the plan, whose keys are not final yet, and returns whether to go on. The caller
// holds the ClusterLock. Throws GroupCommandError or UserError; the same options then resume the same change.
std::optional<ChangeResult> change_group(OperatorSession& session, const ChangeOptions& options,
                                         const std::function<bool(const PlannedChange&)>& on_plan);

// Removes the file that records an unfinished change, so that the same options start a new change.
void forget_change(const ClusterDir& cluster);

// What the operator who made a plan knows about it, and an operator who only approves it does not.
struct PlanContext {
  // The members that begin with a new process. If unknown: those that do not answer at their next address.
  std::optional<std::set<ReplicaId>> newcomers;
  bool names_leader = false;  // the operator chose the first leader, so it must not be marked absent
};

// Carries out a planned change: sends this operator's approval to the group, and then drives the reconfiguration.
ChangeResult execute_plan(OperatorSession& session, PlannedChange plan, const PlanContext& context = {});
// Waits until the configuration that follows the one with the digest `ended` decides slots.
ChangeResult wait_until_begun(OperatorSession& session, const Digest& ended,
                              std::optional<OperatorSession::Clock::time_point> requested_at);

// Stops the processes on this machine that only wait to become members by this plan.
void stop_newcomers(const ClusterDir& cluster, const PlannedChange& plan);

// Checks the timeouts of a planned configuration against the latencies that the replicas measure.
// Throws GroupCommandError if `next` has a timeout that is too short: such a group decides nothing, so it could not
// undo the change. Checks only new or lowered timeouts, so that a slow group can still make other changes.
void expect_timeouts_to_fit(const Configuration& present, const Configuration& next, const GroupStatus& status);

}  // namespace breakwater
