// Starts the real replica processes of a live scenario, and sends them their rules, strategies and link faults.
#include "lab/live/controlled_group.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <csignal>

#include "admin/interrupts.hpp"
#include "admin/process/live_group.hpp"
#include "admin/process/process.hpp"
#include "admin/stores/local_stores.hpp"
#include "lab/live/fault_commands.hpp"
#include "lab/pages/report.hpp"
#include "lab/scenario/file.hpp"
#include "node/old_copy.hpp"
#include "store/lmdb/blank_store.hpp"

namespace breakwater::scenario {

namespace {

constexpr std::uint32_t kPollingDesk = 17;  // the client that asks for status; a scenario's clients have lower ids
constexpr std::chrono::milliseconds kStatusInterval{20};
constexpr std::chrono::seconds kProcessTimeout{60};  // for what a process does at once, unless the machine is busy
constexpr std::chrono::seconds kLinksTimeout{5};

std::unique_ptr<ClusterClient> make_poller(const ClusterDir& cluster) {
  return std::make_unique<ClusterClient>(cluster, fmt::format("desk-{}", kPollingDesk));
}

ClusterDir saved(ClusterDir cluster) {
  or_throw(save_cluster_config(cluster.cluster_file(), cluster.config));
  return cluster;
}

ClusterDir make_cluster_for(const sim::ClusterOptions& options, const std::filesystem::path& dir) {
  InitArguments init;
  init.engine = options.engine;
  init.replicas = std::max(options.replicas, options.descriptor().min_replicas);
  init.desks = kPollingDesk;
  init.fault_injection = true;
  ClusterDir cluster = make_cluster(dir, init);
  // `init` makes no group that is too small for its engine, but a scenario may ask for one.
  for (ReplicaId surplus(options.replicas); surplus.value < *init.replicas; surplus = surplus.next()) {
    std::filesystem::remove_all(cluster.replica_dir(surplus));
    cluster.config.replicas.erase(surplus);
  }

  ProtocolSettings& protocol = cluster.config.protocol;
  protocol.checkpoint_interval = options.checkpoint_interval;
  protocol.log_window = options.log_window;
  if (options.election_timeout_ticks != sim::ClusterOptions().election_timeout_ticks) {
    protocol.election_timeout_ms = static_cast<std::uint32_t>(options.election_timeout_ticks * protocol.tick_ms);
    protocol.heartbeat_ms = std::min(protocol.heartbeat_ms, protocol.election_timeout_ms / 3);
    protocol.max_clock_skew_ms = std::max(protocol.max_clock_skew_ms, protocol.election_timeout_ms);
  }
  return saved(std::move(cluster));
}

std::string rules_as_toml(const Scenario& scenario) {
  Scenario rules;
  rules.options.engine = scenario.options.engine;
  rules.options.replicas = scenario.options.replicas;
  rules.byzantine = scenario.byzantine;
  rules.rules = scenario.rules;
  return to_toml(rules);
}

// Replaces the store by a blank one, and keeps the key that may have voted. Only a Byzantine replica may do that.
void forget_store(const std::filesystem::path& data_dir, ReplicaId id) {
  std::filesystem::remove_all(data_dir / "store");
  clear_lost_store_mark(data_dir);
  if (const auto made = create_blank_store(data_dir / "store", id); !made) throw UserError(made.error().message);
}

}  // namespace

std::unique_lock<std::mutex> lock_forks() {
  static std::mutex mutex;
  return std::unique_lock(mutex);
}

ControlledGroup::ControlledGroup(const Scenario& scenario, const std::filesystem::path& dir, bool traces)
    : scenario_(scenario), traces_(traces), rules_(rules_as_toml(scenario)), network_(scenario.options) {
  directories_.push_back({make_cluster_for(scenario.options, dir)});
  progress_ = ScenarioProgress(dir, scenario.rules.size());
  if (!progress_.is_mapped() && !scenario.rules.empty())
    throw UserError(fmt::format("cannot map a file in {}; use a local disk with free space", dir.string()));
  for (const Step& step : scenario.steps) {
    if (const auto* twin = std::get_if<Twin>(&step.action)) twinned_.insert(twin->replica);
  }
  if (!twinned_.empty()) make_twins_dir();
  for (Directory& directory : directories_) directory.poller = make_poller(directory.cluster);
  for (const ReplicaId id : cluster().quorums().ids()) {
    if (traces_) begin_trace(cluster().replica_dir(id));
  }
}

void ControlledGroup::make_twins_dir() {
  ClusterDir twins{cluster().dir / "twins", cluster().config};
  std::filesystem::create_directory(twins.dir);
  if (progress_.is_mapped())
    std::filesystem::create_hard_link(cluster().dir / kScenarioProgressFile, twins.dir / kScenarioProgressFile);
  std::filesystem::copy(cluster().dir / "clients", twins.dir / "clients", std::filesystem::copy_options::recursive);
  // Ask for extra ports, because the cluster's own are not in use yet, and so may be among them.
  std::vector<std::uint16_t> ports = free_ports(2 * (twinned_.size() + scenario_.options.replicas));
  for (const auto& [id, member] : cluster().config.replicas) {
    std::erase(ports, member.replica_port);
    std::erase(ports, member.client_port);
  }
  auto port = ports.begin();
  for (const ReplicaId id : twinned_) {
    twins.config.replicas.at(id).replica_port = *port++;
    twins.config.replicas.at(id).client_port = *port++;
  }
  directories_.push_back({saved(std::move(twins))});
}

ControlledGroup::~ControlledGroup() {
  for (const auto& [process_id, process] : processes_) ::kill(process.pid, SIGTERM);
  for (const auto& [process_id, process] : processes_) stop_processes({process.pid}, std::chrono::seconds(10));
}

// --- steps

void ControlledGroup::start_stopped() {
  std::set<ProcessId> process_ids;
  for (const ReplicaId id : cluster().quorums().ids()) {
    if (!processes_.contains({id})) process_ids.insert({id});
  }
  start(process_ids);
}

void ControlledGroup::kill(ReplicaId id) {
  forget_ended();
  if (!processes_.contains({id})) return;
  const pid_t pid = processes_.at({id}).pid;
  ::kill(pid, SIGKILL);
  stop_processes({pid}, kProcessTimeout);
  processes_.erase({id});
}

void ControlledGroup::restart(const Restart& step) {
  kill(step.replica);
  if (step.amnesia) forget_store(cluster().replica_dir(step.replica), step.replica);
  start({{step.replica}});
}

void ControlledGroup::start_twin(ReplicaId id, bool copies_store) {
  const std::filesystem::path data_dir = cluster_of({id, true}).replica_dir(id);
  if (copies_store) {
    const auto lock = lock_forks();
    copy_stores(cluster(), id, twins_dir());
    clear_old_copy_mark(data_dir / "store");
  }
  std::filesystem::create_directories(data_dir);
  if (!copies_store) forget_store(data_dir, id);
  std::filesystem::copy_file(cluster().replica_dir(id) / "key", data_dir / "key");
  if (traces_) begin_trace(data_dir);
  start({{id, true}});
}

void ControlledGroup::set_strategy(ReplicaId id, const std::string& strategy) {
  strategies_[id] = strategy;
  send_and_confirm({{id, false}, {id, true}}, [&](ProcessId) { return encode_frame(SetFaults{.strategy = strategy}); });
}

std::vector<std::uint64_t> ControlledGroup::end_rules() {
  release();
  rules_.clear();
  send_and_confirm(running(), [this](ProcessId) { return encode_frame(SetFaults{.scenario = rules_}); });
  return fired();
}

void ControlledGroup::follow_change() {
  for (const ReplicaId id : cluster().data_dir_ids()) {
    if (const auto pid = replica_pid(cluster(), id)) processes_.try_emplace({id}, Process{*pid});
  }
  directories_.front().cluster = open_again(cluster());
  directories_.front().poller = make_poller(cluster());
}

void ControlledGroup::stop() {
  forget_ended();
  std::vector<pid_t> pids;
  pids.reserve(processes_.size());
  for (const auto& [process_id, process] : processes_) pids.push_back(process.pid);
  stop_processes(pids, kProcessTimeout);
  processes_.clear();
  for (Directory& directory : directories_) directory.poller.reset();
}

// --- starting processes

void ControlledGroup::start(const std::set<ProcessId>& process_ids) {
  for (const ProcessId process_id : process_ids) {
    const ClusterDir& cluster = cluster_of(process_id);
    const auto lock = lock_forks();
    const pid_t pid = spawn_program(
        {"replica", "--dir", cluster.dir.string(), "--id", std::to_string(process_id.replica.value), "--controlled"},
        cluster.replica_dir(process_id.replica) / "log");
    processes_.emplace(process_id, Process{pid});
  }
  for (const ProcessId process_id : process_ids) {
    const auto listens = [&] {
      forget_ended();
      if (!processes_.contains(process_id)) throw ExperimentFailed(unexpected_exits_.at(process_id.replica));
      return is_listening(cluster_of(process_id).config.replicas.at(process_id.replica));
    };
    wait_for(listens, kProcessTimeout, fmt::format("the start of replica {}", process_id.replica.value));
  }
  if (!network_.is_healthy()) send_links(process_ids);
  send_and_confirm(twinned_.empty() ? std::set<ProcessId>() : process_ids, [this](ProcessId process_id) {
    SetFaults faults;
    for (const ReplicaId id : twinned_) {
      if (id != process_id.replica)
        faults.twins[id] = cluster_of({id, !process_id.is_twin}).config.replicas.at(id).replica_port;
    }
    return encode_frame(faults);
  });
  wait_for_links();
  waiting_.insert(process_ids.begin(), process_ids.end());
}

// Lets the idle processes run by sending their rules. Replica 0 goes last if it is the primary, first if it campaigns.
void ControlledGroup::release() {
  const auto rules_for = [this](ProcessId process_id) {
    return encode_frame(SetFaults{strategies_[process_id.replica], rules_});
  };
  std::set<ProcessId> earlier = std::exchange(waiting_, {}), later;
  later.insert(earlier.extract(ProcessId{}));
  if (cluster().config.descriptor().elects_leader) std::swap(earlier, later);
  for (const auto& process_ids : {earlier, later}) send_and_confirm(process_ids, rules_for);
}

// Waits for all links. A message on an unopened link is lost, which would be a fault that the scenario did not ask for.
void ControlledGroup::wait_for_links() {
  const auto deadline = std::chrono::steady_clock::now() + kLinksTimeout;
  const auto is_connected = [this](const auto& process) {
    return std::ranges::all_of(links_of(process.first), [&](const auto& link) {
      return !processes_.contains(link.second) || process.second.report.round_trips_us.contains(link.first);
    });
  };
  const auto are_open = [&] {
    poll();
    return std::ranges::all_of(processes_, is_connected) || std::chrono::steady_clock::now() > deadline;
  };
  wait_for(are_open, kProcessTimeout, "the links between the replicas");
}

// --- links

// The processes that this one sends to, by the id of each link.
std::map<ReplicaId, ProcessId> ControlledGroup::links_of(ProcessId process_id) const {
  std::map<ReplicaId, ProcessId> links;
  for (const ReplicaId peer : cluster().quorums().ids()) {
    if (peer == process_id.replica) continue;
    links[peer] = {peer, process_id.is_twin && twinned_.contains(peer)};
    if (twinned_.contains(peer)) links[kFirstTwin.plus(peer.value)] = {peer, !process_id.is_twin};
  }
  return links;
}

void ControlledGroup::send_links(const std::set<ProcessId>& process_ids) {
  send_and_confirm(process_ids, [this](ProcessId process_id) {
    SetLinkFaults faults;
    for (const auto& [id, peer] : links_of(process_id)) faults.links[id] = network_.fault_of(process_id, peer);
    return encode_frame(faults);
  });
}

bool ControlledGroup::has_quorum() const {
  return std::ranges::any_of(running(), [this](ProcessId process_id) {
    std::set<ReplicaId> reached{process_id.replica};
    for (const auto& [id, peer] : links_of(process_id)) {
      if (processes_.contains(peer) && !network_.fault_of(process_id, peer).is_cut()) reached.insert(peer.replica);
    }
    return reached.size() >= cluster().quorums().quorum;
  });
}

// --- talking to processes

std::set<ProcessId> ControlledGroup::running() const {
  std::set<ProcessId> process_ids;
  for (const auto& [process_id, process] : processes_) process_ids.insert(process_id);
  return process_ids;
}

// Returns when each of these processes has confirmed its frame, or has ended.
void ControlledGroup::send_and_confirm(const std::set<ProcessId>& process_ids,
                                       const std::function<Bytes(ProcessId)>& frame_for) {
  const auto deadline = std::chrono::steady_clock::now() + kProcessTimeout;
  for (std::set<ProcessId> waiting = process_ids;;) {
    std::erase_if(waiting, [this](ProcessId process_id) { return !processes_.contains(process_id); });
    if (waiting.empty()) return;
    const ProcessId first = *waiting.begin();
    if (was_interrupted()) throw ExperimentFailed("interrupted");
    if (std::chrono::steady_clock::now() > deadline)
      throw ExperimentFailed(fmt::format("replica {} did not confirm a fault in time", first.replica.value));
    std::map<ReplicaId, Bytes> frames;
    for (const ProcessId process_id : waiting) {
      if (process_id.is_twin == first.is_twin) frames[process_id.replica] = frame_for(process_id);
    }
    const auto keeps_waiting = [&, before = processes_.size()] {
      forget_ended();
      return processes_.size() == before && !was_interrupted() && std::chrono::steady_clock::now() <= deadline;
    };
    for (auto& [id, report] : send_faults(cluster_of(first), frames, keeps_waiting)) {
      const ProcessId process_id{id, first.is_twin};
      waiting.erase(process_id);
      if (processes_.contains(process_id)) processes_.at(process_id).report = std::move(report);
    }
  }
}

void ControlledGroup::poll() {
  if (network_.expire()) send_links(running());
  if (std::chrono::steady_clock::now() >= next_poll_) {
    next_poll_ = std::chrono::steady_clock::now() + kStatusInterval;
    forget_ended();
    for (const ProcessId process_id : running())
      directory_of(process_id).poller->send(process_id.replica, encode_frame(StatusQuery{false}));
  }
  for (const Directory& directory : directories_) {
    for (auto& [from, report] : poll_reports(*directory.poller, {})) {
      const auto process = processes_.find({from, &directory != &directories_.front()});
      if (process != processes_.end()) process->second.report = std::move(report);
    }
  }
}

std::vector<const StatusReport*> ControlledGroup::reports() const {
  const bool are_all_byzantine = scenario_.byzantine.size() == cluster().quorums().n;
  std::vector<const StatusReport*> reports;
  for (const auto& [process_id, process] : processes_) {
    if (are_all_byzantine || !scenario_.byzantine.contains(process_id.replica)) reports.push_back(&process.report);
  }
  return reports;
}

std::optional<Leader> ControlledGroup::leader() const {
  std::optional<Leader> found;
  for (const auto& [process_id, process] : processes_) {
    const StatusReport& report = process.report;
    if (is_leading(report.role) && (!found || report.view >= found->view)) found = {report.view, process_id.replica};
  }
  return found;
}

void ControlledGroup::forget_ended() {
  for (const ProcessId process_id : running()) {
    if (!has_ended(processes_.at(process_id).pid)) continue;
    processes_.erase(process_id);
    unexpected_exits_[process_id.replica] =
        fmt::format("replica {} ended by itself; its log ends with: {}", process_id.replica.value,
                    last_log_line(cluster_of(process_id), process_id.replica));
  }
}

}  // namespace breakwater::scenario
