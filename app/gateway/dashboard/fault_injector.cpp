#include "app/gateway/dashboard/fault_injector.hpp"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <csignal>
#include <iostream>
#include <nlohmann/json.hpp>

#include "app/admin/process/link_faults.hpp"
#include "app/admin/process/process.hpp"
#include "app/admin/process/stop.hpp"
#include "app/gateway/dashboard/demo_load.hpp"
#include "app/gateway/dashboard/job.hpp"
#include "app/node/engines/engine_adapter.hpp"

namespace breakwater::gateway {

namespace {

using namespace std::chrono_literals;

constexpr std::size_t kMaxRequests = 8;
constexpr LinkFault kSlow{.delay_ms = 100, .jitter_ms = 20};
const std::set<std::string> kReplicaActions = {"lie", "restart", "kill", "cut", "slow", "remove", "replace"};
const std::set<std::string> kGroupActions = {"heal", "book", "rush", "add", "engine"};

class ActionRunner {
 public:
  ActionRunner(ClusterDir known, EventBuffer& event_buffer) : known_(std::move(known)), event_buffer_(event_buffer) {}

  void run(const FaultRequest& request) {
    const ClusterDir cluster = open_again(known_);
    const std::string& action = request.action;
    if (!cluster.config.fault_injection) throw UserError("this cluster no longer allows fault injection");
    if (kReplicaActions.contains(action) && !cluster.config.replicas.contains(request.replica))
      throw UserError("the group has replicas " + ids_of(cluster.config));
    if (action == "lie") start_lie(cluster, request);
    else if (action == "restart" || action == "kill") inject_process_fault(cluster, request);
    else if (action == "cut" || action == "slow" || action == "heal") inject_link_fault(cluster, request);
    else if (action == "book" || action == "rush") start_load(cluster, action == "rush");
    else change(cluster, request);
  }

  // Takes some milliseconds.
  void step() {
    std::erase_if(children_, has_ended);
    if (const auto end = change_ ? change_->end() : std::nullopt) {
      change_.reset();
      event_buffer_.note(end->code == 0 ? "The change of the group is done." : end->last_line);
    }
    if (!load_) return std::this_thread::sleep_for(20ms);
    std::unique_ptr<DemoLoad> load = std::move(load_);  // an error ends it
    if (const auto result = load->step()) event_buffer_.note(*result);
    else load_ = std::move(load);
  }

  // The gateway stops. A change should not stay half made.
  void finish() {
    for (const auto end = std::chrono::steady_clock::now() + 20s; change_; std::this_thread::sleep_for(20ms)) {
      if (change_->end()) return;
      if (std::chrono::steady_clock::now() < end) continue;
      std::cerr << fmt::format("breakwater: a change of the group is interrupted; see: {}\n",
                               command_for(known_.dir, "group show"));
      return;
    }
  }

 private:
  void start_lie(const ClusterDir& cluster, const FaultRequest& request) {
    if (const auto parsed = parse_strategy(cluster.config, request.strategy); !parsed) throw UserError(parsed.error());
    if (!load_ || !load_->can_race()) start_load(cluster, false);  // in an idle group, there is nothing to lie about
    load_->wait_for_answers(10s);
    const bool is_confirmed = set_strategy(cluster, request.replica, request.strategy, 5s);
    event_buffer_.note(fmt::format("Replica {} was told to lie (fault set {} {}){}", request.replica.value,
                                   request.replica.value, request.strategy,
                                   is_confirmed ? "." : ", but did not confirm that."));
    load_->race_next();
  }

  void inject_process_fault(const ClusterDir& cluster, const FaultRequest& request) {
    const std::string name = fmt::format("Replica {}", request.replica.value);
    if (!cluster.has_store(request.replica)) throw UserError(name + " has no store on this machine");
    const std::optional<pid_t> pid = replica_pid(cluster, request.replica);
    if (request.action == "kill") {
      if (!pid || ::kill(*pid, SIGKILL) != 0) throw UserError(name + " does not run, or is another user's");
      return event_buffer_.note(name + " was killed (kill -9).");
    }
    stop_replica(cluster, request.replica);
    children_.push_back(spawn_replica(cluster, request.replica, ""));
    event_buffer_.note(name + " was started again, and follows the protocol.");
  }

  void inject_link_fault(const ClusterDir& cluster, const FaultRequest& request) {
    const std::vector<ReplicaId> ids = cluster.quorums().ids();
    const bool is_cut = request.action == "cut";
    const std::set<ReplicaId> unconfirmed =
        request.action == "heal"
            ? set_links(cluster, {}, 2s)
            : set_links(cluster, {request.replica}, {ids.begin(), ids.end()}, is_cut ? kCut : kSlow, 2s);
    const std::string links = fmt::format("The links of replica {}", request.replica.value);
    event_buffer_.note(
        (request.action == "heal" ? "All links are normal again."
                                  : links + (is_cut ? " are cut." : " now take 100 ms in each direction.")) +
        (unconfirmed.empty() ? "" : fmt::format(" Replica {} did not confirm that.", listed(unconfirmed))));
  }

  void start_load(const ClusterDir& cluster, bool is_rush) {
    if (load_)
      event_buffer_.note(
          fmt::format("The sale of voyage {} ends here; its last outcomes are unknown.", load_->voyage()));
    load_.reset();
    load_ = std::make_unique<DemoLoad>(cluster, is_rush ? 4000 : 48, is_rush ? 0ms : 1000ms);
    event_buffer_.note(fmt::format("The desks sell the suites of voyage {}.", load_->voyage()));
  }

  void change(const ClusterDir& cluster, const FaultRequest& request) {
    if (change_) throw UserError("a change of the group is under way; wait for it");
    std::vector<std::string> words = {"group", "change"};
    const bool to_pbft = request.action == "engine" && !cluster.config.kind().signs;
    if (request.action == "engine") words.insert(words.end(), {"--engine", to_pbft ? "pbft" : "raft"});
    if (request.action == "add" || (to_pbft && cluster.quorums().n < engine_kind("pbft")->min_replicas))
      words.insert(words.end(), {"--add", cluster.config.replicas.begin()->second.host});
    if (kReplicaActions.contains(request.action))
      words.insert(words.end(), {"--" + request.action, std::to_string(request.replica.value)});
    const std::string line = fmt::format("Running: breakwater {}", fmt::join(words, " "));
    words.insert(words.end(), {"--dir", cluster.dir.string()});
    change_.emplace(std::move(words));
    event_buffer_.note(line);
  }

  const ClusterDir known_;
  EventBuffer& event_buffer_;
  std::vector<pid_t> children_;  // replicas; they outlive the gateway
  std::optional<Job> change_;
  std::unique_ptr<DemoLoad> load_;
};

}  // namespace

std::expected<FaultRequest, std::string> parse_fault_request(const std::string& body) {
  constexpr std::size_t kMaxBytes = 512;
  const auto json = nlohmann::json::parse(body.size() <= kMaxBytes ? body : "", nullptr, false);
  const auto text = [&](const char* name) {
    return json.contains(name) && json[name].is_string() ? json[name].get<std::string>() : "";
  };
  FaultRequest request{text("action"), {}, text("strategy")};
  if (kGroupActions.contains(request.action)) return request;
  if (!kReplicaActions.contains(request.action))
    return std::unexpected("send a JSON object with an action of docs/dashboard.md");
  if (!json.contains("replica") || !json["replica"].is_number_unsigned() || json["replica"] >= Quorums::kIdLimit)
    return std::unexpected("this action needs the number of a replica");
  request.replica = ReplicaId(json["replica"].get<std::uint32_t>());
  return request;
}

Json strategies_json() {
  return {{"pbft", adversary::strategy_names(adversary::ProtocolKind::pbft)},
          {"raft", adversary::strategy_names(adversary::ProtocolKind::raft)}};
}

FaultInjector::FaultInjector(ClusterDir cluster, EventBuffer& event_buffer)
    : thread_([this, known = std::move(cluster), &event_buffer](const std::stop_token& stop) {
        ActionRunner runner(known, event_buffer);
        while (!stop.stop_requested()) {
          try {
            if (const std::optional<FaultRequest> request = next()) runner.run(*request);
            runner.step();
          } catch (const std::runtime_error& error) {  // UserError, or a file
            event_buffer.note(std::string("That did not work: ") + error.what());
          }
        }
        runner.finish();
      }) {}

bool FaultInjector::ask(FaultRequest request) {
  const std::lock_guard lock(mutex_);
  if (requests_.size() >= kMaxRequests) return false;
  requests_.push_back(std::move(request));
  return true;
}

std::optional<FaultRequest> FaultInjector::next() {
  const std::lock_guard lock(mutex_);
  if (requests_.empty()) return std::nullopt;
  FaultRequest request = std::move(requests_.front());
  requests_.pop_front();
  return request;
}

}  // namespace breakwater::gateway
