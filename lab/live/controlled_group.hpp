// Starts the real replica processes of a live scenario, and injects the scenario's faults into them.
#pragma once

#include <mutex>

#include "lab/injection/scenario_progress.hpp"
#include "lab/live/live_network.hpp"
#include "lab/scenario/timeline.hpp"
#include "sdk/client/cluster_client.hpp"

namespace breakwater::scenario {

// Hold this lock while forking or opening a store, because a child process would inherit an open store's lock.
std::unique_lock<std::mutex> lock_forks();

// A process is idle until it has its rules, strategy and link faults, so these hold from its first message, also after
// a restart. A twin, a second process with a replica's key, runs in a second cluster directory that gives it other
// ports. Peers send each frame to both processes, and cannot tell which of the two they hear.
//
// No process outlives this object. One thread. Any function may throw UserError or ExperimentFailed.
class ControlledGroup {
 public:
  // Creates the cluster in `dir`. `scenario` must outlive this object.
  ControlledGroup(const Scenario& scenario, const std::filesystem::path& dir, bool traces);
  ~ControlledGroup();
  ControlledGroup(const ControlledGroup&) = delete;
  ControlledGroup& operator=(const ControlledGroup&) = delete;

  const ClusterDir& cluster() const { return directories_.front().cluster; }
  const std::filesystem::path& twins_dir() const { return directories_.back().cluster.dir; }

  // A process that a step starts does nothing until release(), so steps that are due together take effect together.
  void start_stopped();
  void kill(ReplicaId id);
  void restart(const Restart& step);
  void start_twin(ReplicaId id, bool copies_store);
  void change_network(const auto& step) {
    network_.apply(step);
    send_links(running());
  }
  void set_strategy(ReplicaId id, const std::string& strategy);
  void release();
  // The `time_ms` of the rules counts from this call.
  void begin() { progress_.begin(kSystemClocks); }
  // Both return how often each rule has fired, in all processes that there have been.
  std::vector<std::uint64_t> fired() const {
    return adversary::read_counts(progress_.rule_counts(), scenario_.rules.size());
  }
  std::vector<std::uint64_t> end_rules();
  // Call it after a reconfiguration: it takes over the processes and keys of the new configuration.
  void follow_change();
  void stop();

  // Asks the replicas for their status now and then, and reads the answers. It blocks only to end a `clog` fault.
  void poll();
  // The latest reports of the correct replicas that run. If no replica is correct, those of the Byzantine ones.
  std::vector<const StatusReport*> reports() const;
  std::optional<Leader> leader() const;
  // Whether some process has uncut links to a quorum of running replicas, itself included.
  bool has_quorum() const;
  const LiveNetwork& network() const { return network_; }
  // For each replica whose process has ended by itself: a sentence with the last line of its log.
  const std::map<ReplicaId, std::string>& unexpected_exits() const { return unexpected_exits_; }

 private:
  struct Process {
    pid_t pid;
    StatusReport report = {};
  };
  struct Directory {
    ClusterDir cluster;
    std::unique_ptr<ClusterClient> poller = nullptr;
  };

  const Directory& directory_of(ProcessId process_id) const { return directories_.at(process_id.is_twin ? 1 : 0); }
  const ClusterDir& cluster_of(ProcessId process_id) const { return directory_of(process_id).cluster; }
  void make_twins_dir();
  void start(const std::set<ProcessId>& process_ids);
  void wait_for_links();
  std::set<ProcessId> running() const;
  std::map<ReplicaId, ProcessId> links_of(ProcessId process_id) const;
  void send_links(const std::set<ProcessId>& process_ids);
  void send_and_confirm(const std::set<ProcessId>& process_ids, const std::function<Bytes(ProcessId)>& frame_for);
  void forget_ended();

  const Scenario& scenario_;
  const bool traces_;
  std::set<ReplicaId> twinned_;         // replicas that get a twin at some step
  std::vector<Directory> directories_;  // the cluster, and then that of the twins
  std::map<ProcessId, Process> processes_;
  std::set<ProcessId> waiting_;  // started, but idle until release()
  std::string rules_;            // as TOML; empty once the rules have ended
  std::map<ReplicaId, std::string> strategies_;
  LiveNetwork network_;
  ScenarioProgress progress_;
  std::chrono::steady_clock::time_point next_poll_;
  std::map<ReplicaId, std::string> unexpected_exits_;
};

}  // namespace breakwater::scenario
