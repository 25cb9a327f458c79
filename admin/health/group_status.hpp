// Collects the status reports of a group's replicas, and what this machine knows about replicas that do not answer.
#pragma once

#include <chrono>
#include <map>
#include <set>

#include "replica/proof_format.hpp"
#include "sdk/client/cluster_client.hpp"

namespace breakwater {

// The state of a replica's process, as seen from this machine. A replica is `elsewhere` if it does not run from this
// cluster directory, but may run from another.
enum class ReplicaProcess { runs, suspended, gone, elsewhere };
ReplicaProcess process_of(const ClusterDir& cluster, const Member& replica);

// False if the replica is known to be stopped, suspended or without keys.
bool may_answer(const ClusterDir& cluster, const Member& replica);

// Whether any process listens on the replica's client port. Call it only for a local host, or it may block.
bool is_listening(const Member& replica);

// True if every replica lives on this machine and none of them runs.
bool is_stopped(const ClusterDir& cluster);

// How often a replica has left a view or term since it started.
struct ViewChanges {
  std::uint64_t planned = 0, unplanned = 0;
};
ViewChanges view_changes_of(const StatusReport& report);
inline std::string label_of(ViewChangeReason reason) {
  return std::string(reason == ViewChangeReason::none ? "it missed the view change" : name_of(reason));
}

inline bool is_about(const Configuration& configuration, const StatusReport& report) {
  return report.configuration == configuration.number;
}

// Whether the replica votes, according to its own report.
bool votes(const StatusReport& report);

// Whether the replica expects to hear `peer`, and does not. In some engines only the leader hears everybody.
inline bool misses(const EngineDescriptor& engine, const StatusReport& report, ReplicaId peer) {
  return report.silent_peers.contains(peer) && (engine.broadcasts_votes || report.role == engine.leading_role);
}

// Two valid commit certificates for one slot, with different batches.
struct ProvenConflict {
  SequenceNumber slot;
  std::vector<EvidenceSummary> evidence;  // against each replica that signed both in one view
};

// The replicas' reports, and what follows from them. admin/health/diagnosis.hpp turns this into a verdict.
struct GroupStatus {
  std::optional<Chain> later;  // set if the group was reconfigured; all fields then describe its latest configuration
  std::map<ReplicaId, StatusReport> reports;  // from the replicas that answered
  std::set<ReplicaId> late;                   // replicas that may be running, but did not answer in time
  std::set<ReplicaId> stalled;                // replicas that have executed nothing for five leader timeouts
  bool can_decide = false;                    // see docs/operate/trouble.md, "When a group is stuck"
  bool is_steady = false;                     // `can_decide`, and a quorum has answered and is not changing views
  // `silent_peers`: replicas that answered and vote, but that more than f others, or the leader, have not heard for
  // some seconds. `not_receiving`: replicas that say that they do not hear more than f of the voting replicas.
  // `disconnected_peers`: pairs in which each replica reports that it does not hear the other. A liar cannot put a
  // correct replica that hears it on any of these lists.
  std::set<ReplicaId> silent_peers, not_receiving;
  std::map<ReplicaId, std::set<ReplicaId>> disconnected_peers;
  // `clocks_ahead`: how far each replica's clock is ahead of this machine's. `skewed_clocks`: replicas whose clocks are
  // so far from most others that they cannot vote for a primary's proposal, or lead.
  std::map<ReplicaId, std::chrono::milliseconds> clocks_ahead;
  std::map<ReplicaId, std::chrono::milliseconds> skewed_clocks;  // how far ahead of most other clocks
  bool follows_any_clock = false;                                // a skewed replica still votes, but does not lead
  // Replicas that have not executed a slot that they, or a weak quorum, knew to be decided some seconds ago.
  std::set<ReplicaId> behind;
  // Replicas that wait in a view more than n views ahead of the group's. Only more than f liars can cause that.
  std::set<ReplicaId> far_ahead;
  std::optional<ProvenConflict> conflict;

  // Takes a report that has just arrived, and makes its texts safe to print.
  void add(StatusReport report);
  // Derives the other fields from `reports` and `clocks_ahead`. Call it once, after the last add().
  void evaluate(const Configuration& configuration);

  // Fills `skewed_clocks` from `clocks_ahead`. Two clocks may differ by up to `max_skew`.
  void find_skewed_clocks(const Quorums& quorums, std::chrono::milliseconds max_skew);

  void find_far_ahead(const Quorums& quorums);

  void find_disconnected(const Quorums& quorums);
  // Returns the largest subset of `ids` in which all hear each other, or less than a quorum if no such quorum exists.
  std::set<ReplicaId> largest_connected_subset(const std::set<ReplicaId>& ids, const Quorums& quorums) const;

  // Returns the replicas that answered and vote. This excludes those that are quarantined, silent, cut off, not
  // receiving, behind, far ahead or out of disk space, and those with a skewed clock.
  std::set<ReplicaId> voting() const;
  // How many members do not vote.
  std::uint32_t absent(const Quorums& quorums) const { return quorums.n - static_cast<std::uint32_t>(voting().size()); }
  // Returns the members that the configuration or `conflict` convicts, or that a weak quorum has evidence against.
  std::set<ReplicaId> convicted(const Configuration& configuration) const;
  // Returns the members whose key two processes use at once, according to f+1 peers or to the member itself.
  std::set<ReplicaId> twinned(const Quorums& quorums) const;
  // Returns the highest value of the field `by` that a weak quorum, and so at least one correct replica, has reached.
  template <class Value>
  Value reached(const Quorums& quorums, Value StatusReport::* by) const {
    std::multiset<Value> values;
    for (const auto& [id, report] : reports) values.insert(report.*by);
    return values.size() < quorums.weak ? Value() : *std::prev(values.end(), quorums.weak);
  }
  // Returns how many slots the replica is behind the group. A replica that is cut off cannot know that itself.
  std::uint64_t lag_of(const StatusReport& report, const Quorums& quorums) const {
    return std::max(reached(quorums, &StatusReport::chosen), report.executed).value - report.executed.value;
  }
  // Returns how many more replicas may stop while the group still decides, without relying on `distrusted`.
  // Returns nothing if the group already cannot decide.
  std::optional<std::uint32_t> spare(const Quorums& quorums, const std::set<ReplicaId>& distrusted = {}) const;
};

// Returns the name of a client whose key is on this machine. Throws UserError.
std::string asking_client(const ClusterDir& cluster);
// Like asking_client(), but returns a reader, or else an operator. Only these roles may read the log and the events.
std::optional<std::string> log_reading_client(const ClusterDir& cluster);
// Returns the names of the clients that may book and whose keys are on this machine.
std::vector<std::string> local_desks(const ClusterDir& cluster);

// Waits at most `timeout` for frames, and returns the status reports among them. `client` gets any reconfigurations.
std::map<ReplicaId, StatusReport> poll_reports(ClusterClient& client, std::chrono::milliseconds timeout);

// Asks all replicas, and waits until all have answered or `timeout` has passed. Does not wait for a replica whose
// process is known to be gone (local, no lock) or suspended. Once a quorum has answered, it waits at most `grace`.
GroupStatus ask_group(const ClusterDir& cluster, std::chrono::milliseconds timeout, bool with_state_digest,
                      std::chrono::milliseconds grace = std::chrono::hours(1));

// Like ask_group(), but also updates `cluster` to the group's latest configuration.
GroupStatus ask_and_follow_group(ClusterDir& cluster, std::chrono::milliseconds timeout, bool with_state_digest);

}  // namespace breakwater
