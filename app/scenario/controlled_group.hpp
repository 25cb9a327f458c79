// The real processes of a scenario, and the faults that it injects into them.
#pragma once

#include <mutex>

#include "faults/scenario/scenario.hpp"
#include "sdk/client/cluster_client.hpp"

namespace breakwater::scenario {

// A child process inherits the lock of a store that is open. So a thread holds this while it forks or opens a store.
std::unique_lock<std::mutex> lock_forks();

// A process does nothing until it has its rules, strategy and links, so these hold from its first message, also after a
// restart. A twin runs in a second cluster directory, whose cluster.toml gives it other ports. Its peers send each
// frame to both processes, and cannot tell which of the two they hear.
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

  // A process that a step starts waits for release(). So steps that are due together take effect together.
  void start_stopped();
  void kill(ReplicaId id);
  void restart(const Restart& step);
  void start_twin(ReplicaId id, bool copies_store);
  void partition(const std::optional<Partition>& partition);
  void set_strategy(ReplicaId id, const std::string& strategy);
  void release();
  // Returns how often each rule has fired, in all processes that there have been.
  std::vector<std::uint64_t> end_rules();
  // Takes over the members and keys of a new configuration.
  void follow_change();
  void stop();

  // Asks for the status now and then, and takes the answers. It does not wait.
  void poll();
  // The latest reports of the correct replicas that run. If no replica is correct, those of the Byzantine ones.
  std::vector<const StatusReport*> reports() const;
  // Whether a quorum of running replicas is on one side of the partition.
  bool has_quorum() const;
  bool is_partitioned() const { return partition_.has_value(); }
  // For each replica whose process has ended by itself: a sentence with the last line of its log.
  const std::map<ReplicaId, std::string>& unexpected_exits() const { return unexpected_exits_; }

 private:
  struct ProcessId {
    ReplicaId replica;
    bool is_twin = false;
    auto operator<=>(const ProcessId&) const = default;
  };
  struct Process {
    pid_t pid;
    StatusReport report = {};
  };
  struct Directory {
    ClusterDir cluster;
    std::unique_ptr<ClusterClient> poller = nullptr;
  };

  const ClusterDir& cluster_of(ProcessId process_id) const {
    return directories_.at(process_id.is_twin ? 1 : 0).cluster;
  }
  void make_twins_dir();
  void start(const std::set<ProcessId>& process_ids);
  void wait_for_links();
  std::set<ProcessId> running() const;
  std::map<ReplicaId, ProcessId> links_of(ProcessId process_id) const;
  std::size_t side_of(ProcessId process_id) const;
  Bytes link_faults_of(ProcessId process_id) const;
  void send_and_confirm(const std::set<ProcessId>& process_ids, const std::function<Bytes(ProcessId)>& frame_for);
  void forget(ProcessId process_id);
  void forget_ended();

  const Scenario& scenario_;
  const bool traces_;
  std::set<ReplicaId> twinned_;         // at some step of the scenario
  std::vector<Directory> directories_;  // the cluster, and then that of the twins
  std::map<ProcessId, Process> processes_;
  std::set<ProcessId> waiting_;  // for release()
  std::string rules_;            // as TOML; empty once they have ended
  std::map<ReplicaId, std::string> strategies_;
  std::optional<Partition> partition_;
  std::vector<std::uint64_t> fired_;  // in the processes that have ended
  std::chrono::steady_clock::time_point next_poll_;
  std::map<ReplicaId, std::string> unexpected_exits_;
};

}  // namespace breakwater::scenario
