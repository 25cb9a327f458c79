#include "app/scenario/controlled_group.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <csignal>

#include "app/admin/interrupts.hpp"
#include "app/admin/process/link_faults.hpp"
#include "app/admin/process/live_group.hpp"
#include "app/admin/process/process.hpp"
#include "app/admin/stores/store_copy.hpp"
#include "app/node/os/process_table.hpp"
#include "app/node/startup/first_start.hpp"
#include "app/scenario/report.hpp"
#include "faults/scenario/file.hpp"

namespace breakwater::scenario {

namespace {

constexpr std::uint32_t kPollingDesk = 17;  // the scenario has the desks before it
constexpr std::chrono::milliseconds kStatusInterval{20};
constexpr std::chrono::seconds kProcessTimeout{60};  // for what a process does at once, unless the machine is busy
constexpr std::chrono::seconds kLinksTimeout{5};

std::unique_ptr<ClusterClient> make_poller(const ClusterDir& cluster) {
  return std::make_unique<ClusterClient>(cluster, fmt::format("desk-{}", kPollingDesk));
}

ClusterDir saved(ClusterDir cluster) {
  if (const auto done = save_cluster_config(cluster.cluster_file(), cluster.config); !done)
    throw UserError(done.error().message);
  return cluster;
}

ClusterDir make_cluster_for(const sim::ClusterOptions& options, const std::filesystem::path& dir) {
  InitArguments init;
  init.engine = options.engine == sim::Engines::raft ? "raft" : "pbft";
  init.replicas = options.replicas;
  init.desks = kPollingDesk;
  init.fault_injection = true;
  ClusterDir cluster = make_cluster(dir, init);
  cluster.config.protocol.checkpoint_interval = options.checkpoint_interval;
  cluster.config.protocol.log_window = options.log_window;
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

void add_fired(const StatusReport& report, std::vector<std::uint64_t>& fired) {
  for (std::size_t i = 0; i < fired.size(); ++i) fired[i] += counter(report, fmt::format("fired_rule_{}", i + 1));
}

}  // namespace

std::unique_lock<std::mutex> lock_forks() {
  static std::mutex mutex;
  return std::unique_lock(mutex);
}

ControlledGroup::ControlledGroup(const Scenario& scenario, const std::filesystem::path& dir, bool traces)
    : scenario_(scenario), traces_(traces), rules_(rules_as_toml(scenario)), fired_(scenario.rules.size()) {
  sites_.push_back({make_cluster_for(scenario.options, dir)});
  for (const Step& step : scenario.steps) {
    if (const auto* twin = std::get_if<Twin>(&step.action)) twinned_.insert(twin->replica);
  }
  if (!twinned_.empty()) make_twins_dir();
  for (Site& site : sites_) site.poller = make_poller(site.cluster);
  for (const ReplicaId id : cluster().quorums().ids()) {
    if (traces_) begin_trace(cluster().replica_dir(id));
  }
}

void ControlledGroup::make_twins_dir() {
  ClusterDir twins{cluster().dir / "twins", cluster().config};
  std::filesystem::create_directory(twins.dir);
  std::filesystem::copy(cluster().dir / "clients", twins.dir / "clients", std::filesystem::copy_options::recursive);
  // The ports of the cluster still look free.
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
  sites_.push_back({saved(std::move(twins))});
}

ControlledGroup::~ControlledGroup() {
  for (const auto& [place, process] : processes_) ::kill(process.pid, SIGTERM);
  for (const auto& [place, process] : processes_) stop_processes({process.pid}, std::chrono::seconds(10));
}

// --- steps

void ControlledGroup::start_stopped() {
  std::set<Place> places;
  for (const ReplicaId id : cluster().quorums().ids()) {
    if (!processes_.contains({id})) places.insert({id});
  }
  start(places);
}

// The counts of the rules would die with the process, so it is asked for them first.
void ControlledGroup::kill(ReplicaId id) {
  tell({{id}}, [](Place) { return encode_frame(SetFaults{}); });
  if (!processes_.contains({id})) return;
  const pid_t pid = processes_.at({id}).pid;
  ::kill(pid, SIGKILL);
  stop_processes({pid}, kProcessTimeout);
  forget({id});
}

void ControlledGroup::restart(const Restart& step) {
  kill(step.replica);
  if (step.amnesia) std::filesystem::remove_all(cluster().replica_dir(step.replica) / "store");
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
  std::filesystem::copy_file(cluster().replica_dir(id) / "key", data_dir / "key");
  if (traces_) begin_trace(data_dir);
  start({{id, true}});
}

void ControlledGroup::partition(const std::optional<Partition>& partition) {
  partition_ = partition;
  tell(running(), [this](Place place) { return link_faults_of(place); });
}

void ControlledGroup::set_strategy(ReplicaId id, const std::string& strategy) {
  strategies_[id] = strategy;
  tell({{id, false}, {id, true}}, [&](Place) { return encode_frame(SetFaults{.strategy = strategy}); });
}

std::vector<std::uint64_t> ControlledGroup::end_rules() {
  release();
  rules_.clear();
  tell(running(), [this](Place) { return encode_frame(SetFaults{.scenario = rules_}); });
  std::vector<std::uint64_t> fired = fired_;
  for (const auto& [place, process] : processes_) add_fired(process.report, fired);
  return fired;
}

void ControlledGroup::follow_change() {
  for (const ReplicaId id : cluster().data_dir_ids()) {
    if (const auto pid = running_replica(cluster().dir, id.value)) processes_.try_emplace({id}, Process{*pid});
  }
  sites_.front().cluster = open_again(cluster());
  sites_.front().poller = make_poller(cluster());
}

void ControlledGroup::stop() {
  std::vector<pid_t> pids;
  pids.reserve(processes_.size());
  for (const auto& [place, process] : processes_) pids.push_back(process.pid);
  stop_processes(pids, kProcessTimeout);
  processes_.clear();
  for (Site& site : sites_) site.poller.reset();
}

// --- starting processes

void ControlledGroup::start(const std::set<Place>& places) {
  const auto pid_file = [this](Place place) { return cluster_of(place).replica_dir(place.id) / "pid"; };
  for (const Place place : places) {
    std::filesystem::remove(pid_file(place));
    const ClusterDir& cluster = cluster_of(place);
    const auto lock = lock_forks();
    const pid_t pid = spawn_program(
        {"replica", "--dir", cluster.dir.string(), "--id", std::to_string(place.id.value), "--controlled"},
        cluster.replica_dir(place.id) / "log");
    processes_.emplace(place, Process{pid});
  }
  for (const Place place : places) {
    const auto listens = [&] {
      forget_ended();
      if (!processes_.contains(place)) throw ExperimentFailed(unexpected_exit_);
      return std::filesystem::exists(pid_file(place));
    };
    wait_for(listens, kProcessTimeout, fmt::format("the start of replica {}", place.id.value));
  }
  if (partition_) tell(places, [this](Place place) { return link_faults_of(place); });
  tell(twinned_.empty() ? std::set<Place>() : places, [this](Place place) {
    SetFaults faults;
    for (const ReplicaId id : twinned_) {
      if (id != place.id) faults.twins[id] = cluster_of({id, !place.is_twin}).config.replicas.at(id).replica_port;
    }
    return encode_frame(faults);
  });
  wait_for_links();
  waiting_.insert(places.begin(), places.end());
}

// Replica 0 comes last, because it speaks first.
void ControlledGroup::release() {
  const auto rules_for = [this](Place place) { return encode_frame(SetFaults{strategies_[place.id], rules_}); };
  std::set<Place> others = std::exchange(waiting_, {});
  const bool has_first = others.erase(Place{}) > 0;
  tell(others, rules_for);
  if (has_first) tell({Place{}}, rules_for);
}

// A message is lost if its link is not open yet. The protocol would repair that, but the scenario did not ask for it.
void ControlledGroup::wait_for_links() {
  const auto deadline = std::chrono::steady_clock::now() + kLinksTimeout;
  const auto is_connected = [this](const auto& process) {
    return std::ranges::all_of(links_of(process.first), [&](const auto& link) {
      const std::string name = fmt::format("round_trip_us_to_{}", link.first.value);
      return !processes_.contains(link.second) ||
             std::ranges::any_of(process.second.report.counters,
                                 [&](const auto& count) { return count.first == name; });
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
std::map<ReplicaId, ControlledGroup::Place> ControlledGroup::links_of(Place place) const {
  std::map<ReplicaId, Place> links;
  for (const ReplicaId peer : cluster().quorums().ids()) {
    if (peer == place.id) continue;
    links[peer] = {peer, place.is_twin && twinned_.contains(peer)};
    if (twinned_.contains(peer)) links[kFirstTwin.plus(peer.value)] = {peer, !place.is_twin};
  }
  return links;
}

std::size_t ControlledGroup::side_of(Place place) const {
  if (!partition_) return 0;
  std::vector<std::size_t> named_in;
  for (std::size_t group = 0; group < partition_->groups.size(); ++group) {
    if (std::ranges::count(partition_->groups[group], place.id) > 0) named_in.push_back(group);
  }
  if (named_in.empty()) return partition_->groups.size() + place.id.value;
  return place.is_twin ? named_in.back() : named_in.front();
}

Bytes ControlledGroup::link_faults_of(Place place) const {
  SetLinkFaults faults;
  for (const auto& [id, peer] : links_of(place))
    faults.links[id] = side_of(peer) == side_of(place) ? LinkFault{} : kCut;
  return encode_frame(faults);
}

bool ControlledGroup::has_quorum() const {
  std::map<std::size_t, std::set<ReplicaId>> sides;
  for (const Place place : running()) sides[side_of(place)].insert(place.id);
  return std::ranges::any_of(sides,
                             [this](const auto& side) { return side.second.size() >= cluster().quorums().quorum; });
}

// --- talking to processes

std::set<ControlledGroup::Place> ControlledGroup::running() const {
  std::set<Place> places;
  for (const auto& [place, process] : processes_) places.insert(place);
  return places;
}

// Returns when each of these processes has confirmed its frame, or has ended.
void ControlledGroup::tell(const std::set<Place>& places, const std::function<Bytes(Place)>& frame_for) {
  const auto deadline = std::chrono::steady_clock::now() + kProcessTimeout;
  for (std::set<Place> waiting = places;;) {
    std::erase_if(waiting, [this](Place place) { return !processes_.contains(place); });
    if (waiting.empty()) return;
    const Place first = *waiting.begin();
    if (was_interrupted()) throw ExperimentFailed("interrupted");
    if (std::chrono::steady_clock::now() > deadline)
      throw ExperimentFailed(fmt::format("replica {} did not confirm a fault in time", first.id.value));
    std::map<ReplicaId, Bytes> frames;
    for (const Place place : waiting) {
      if (place.is_twin == first.is_twin) frames[place.id] = frame_for(place);
    }
    const auto keeps_waiting = [&, before = processes_.size()] {
      forget_ended();
      return processes_.size() == before && !was_interrupted() && std::chrono::steady_clock::now() <= deadline;
    };
    for (auto& [id, report] : send_faults(cluster_of(first), frames, keeps_waiting)) {
      const Place place{id, first.is_twin};
      waiting.erase(place);
      if (processes_.contains(place)) processes_.at(place).report = std::move(report);
    }
  }
}

void ControlledGroup::poll() {
  if (std::chrono::steady_clock::now() >= next_poll_) {
    next_poll_ = std::chrono::steady_clock::now() + kStatusInterval;
    forget_ended();
    for (const Place place : running())
      sites_.at(place.is_twin ? 1 : 0).poller->transport().send(place.id, encode_frame(StatusQuery{false}));
  }
  for (const Site& site : sites_) {
    site.poller->transport().poll({}, [&](ReplicaId from, ByteView frame) {
      const auto answer = decode_answer_frame(frame);
      const auto process = processes_.find({from, &site != &sites_.front()});
      if (answer && std::holds_alternative<StatusReport>(*answer) && process != processes_.end())
        process->second.report = std::get<StatusReport>(*answer);
    });
  }
}

std::vector<const StatusReport*> ControlledGroup::reports() const {
  const bool all_lie = scenario_.byzantine.size() == cluster().quorums().n;
  std::vector<const StatusReport*> reports;
  for (const auto& [place, process] : processes_) {
    if (all_lie || !scenario_.byzantine.contains(place.id)) reports.push_back(&process.report);
  }
  return reports;
}

void ControlledGroup::forget(Place place) {
  add_fired(processes_.at(place).report, fired_);
  processes_.erase(place);
}

void ControlledGroup::forget_ended() {
  for (const Place place : running()) {
    if (!has_ended(processes_.at(place).pid)) continue;
    forget(place);
    unexpected_exit_ = fmt::format("replica {} ended: {}", place.id.value, last_log_line(cluster_of(place), place.id));
  }
}

}  // namespace breakwater::scenario
