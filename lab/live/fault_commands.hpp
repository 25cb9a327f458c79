// Fault injection into running replicas: cuts, slows and heals their links, sets their strategies, and undoes all
// injected faults for `fault reset`.
#pragma once

#include <set>

#include "admin/reconfig/operator_session.hpp"
#include "lab/fault/fault.hpp"
#include "lab/plugins.hpp"
#include "node/program.hpp"
#include "sdk/config/cluster_dir.hpp"

namespace breakwater {

// Gives the covered links their fault. Waits up to `timeout` for the running replicas to confirm, and returns those
// that did not. Needs an operator's key and a cluster with fault injection. Throws UserError.
std::set<ReplicaId> set_links(const ClusterDir& cluster, const fault::SetLinks& links,
                              std::chrono::milliseconds timeout);
// Like set_links(), but each replica gets its own faults, so that the two directions of a link may differ.
std::set<ReplicaId> send_link_faults(const ClusterDir& cluster, const std::map<ReplicaId, SetLinkFaults>& requests,
                                     std::chrono::milliseconds timeout);

// Each replica plays its strategy from now on, without a restart. Waits, returns and throws as set_links() does. It
// also throws for a wrong replica. The caller guarantees strategies of the cluster's engine.
std::set<ReplicaId> set_strategies(const ClusterDir& cluster, const std::vector<fault::SetStrategy>& strategies,
                                   std::chrono::milliseconds timeout);

// Like open_cluster(), but if there is no cluster, the error says how to start one that allows fault injection.
ClusterDir open_cluster_for_faults(const std::filesystem::path& dir);
// Sends each running replica its frame. Waits and returns as set_links() does. Throws UserError, also if none runs.
std::set<ReplicaId> send_to_running(const ClusterDir& cluster, std::map<ReplicaId, Bytes> frames,
                                    std::chrono::milliseconds timeout);

// Sends each replica its frame as an operator, again and again, until the replica confirms with a status report or
// `keeps_waiting` returns false. Returns the reports. Throws UserError.
std::map<ReplicaId, StatusReport> send_until_confirmed(const ClusterDir& cluster,
                                                       const std::map<ReplicaId, Bytes>& frames,
                                                       const std::function<bool()>& keeps_waiting);

// Starts the stopped replicas of this machine, restarts its mutants, ends all lies, and heals all links. Then it begins
// a new configuration, which replaces quarantined members, pardons the others, and is led by the first pardoned member.
// Returns the members that were convicted.
//
// The caller holds the ClusterLock, and has no store open. Throws UserError or GroupCommandError. It refuses a group
// that has forked, and then pardons nobody. After any error, it may be called again.
std::set<ReplicaId> reset_faults(OperatorSession& session, const Program& program);

}  // namespace breakwater
