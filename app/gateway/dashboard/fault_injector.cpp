#include "app/gateway/dashboard/fault_injector.hpp"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <iostream>
#include <nlohmann/json.hpp>

#include "app/admin/health/group_status.hpp"
#include "app/gateway/dashboard/job.hpp"
#include "app/node/engines/engine_adapter.hpp"

namespace breakwater::gateway {

namespace {

using namespace std::chrono_literals;

constexpr std::size_t kMaxRequests = 8;
const std::set<std::string> kReplicaActions = {"lie", "restart", "stop", "cut", "slow", "remove", "replace"};
const std::set<std::string> kGroupActions = {"heal", "book", "rush", "add", "engine"};

using Words = std::vector<std::string>;

// The value of `links --between` that names all links of one replica to the others.
std::string links_of(const ClusterDir& cluster, ReplicaId replica) {
  std::vector<std::uint32_t> others;
  for (const ReplicaId id : cluster.quorums().ids()) {
    if (id != replica) others.push_back(id.value);
  }
  return fmt::format("{}:{}", replica.value, fmt::join(others, ","));
}

// Turns each action into commands of this program. A load and a change of the group run in the background.
class ActionRunner {
 public:
  ActionRunner(ClusterDir known, EventBuffer& event_buffer, std::stop_token stop)
      : known_(std::move(known)), event_buffer_(event_buffer), stop_(std::move(stop)) {}

  void run(const FaultRequest& request) {
    const ClusterDir cluster = open_again(known_);
    const std::string &action = request.action, id = std::to_string(request.replica.value);
    if (!cluster.config.fault_injection) throw UserError("this cluster no longer allows fault injection");
    if (kReplicaActions.contains(action) && !cluster.config.replicas.contains(request.replica))
      throw UserError("the group has replicas " + ids_of(cluster.config));
    const std::string links = links_of(cluster, request.replica);
    if (action == "lie") start_lie(cluster, request);
    else if (action == "stop") run_to_end({"stop", "--id", id});
    else if (action == "restart") restart(id);
    else if (action == "cut") run_to_end({"links", "--loss", "1", "--between", links});
    else if (action == "slow") run_to_end({"links", "--delay-ms", "100", "--jitter-ms", "20", "--between", links});
    else if (action == "heal") run_to_end({"links"});
    else if (action == "book") start_steady_load();
    else if (action == "rush") start(load_, {"load", "--rate", "2000", "--seconds", "5"});
    else change(cluster, request);
  }

  // Takes some milliseconds.
  void step() {
    if (const auto end = change_ ? change_->end() : std::nullopt) {
      change_.reset();
      event_buffer_.note(end->code == 0 ? "The change of the group is done." : end->last_line);
    }
    if (const auto end = load_ ? load_->end() : std::nullopt) {
      load_.reset();
      event_buffer_.note(end->last_line);
    }
    std::this_thread::sleep_for(20ms);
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
  // Interrupts the command that `job` still runs.
  void start(std::optional<Job>& job, Words words) {
    event_buffer_.note(fmt::format("Running: breakwater {}", fmt::join(words, " ")));
    words.insert(words.end(), {"--dir", known_.dir.string()});
    job.emplace(std::move(words));
  }

  // Throws UserError if the command fails.
  void run_to_end(Words words) {
    std::optional<Job> job;
    start(job, std::move(words));
    std::optional<Job::End> end;
    for (; !(end = job->end()); step()) {
      if (stop_.stop_requested()) throw UserError("the gateway stops");
    }
    if (end->code != 0) throw UserError(end->last_line);
    event_buffer_.note(end->last_line);
  }

  void restart(const std::string& id) {
    run_to_end({"stop", "--id", id});
    run_to_end({"start", "--id", id, "--detach"});
  }

  // An equivocating primary waits a quarter of its timeout for a second booking. At this rate, one comes in time.
  void start_steady_load() { start(load_, {"load", "--rate", "5", "--seconds", "300"}); }

  void start_lie(const ClusterDir& cluster, const FaultRequest& request) {
    if (const auto parsed = parse_strategy(cluster.config, request.strategy); !parsed) throw UserError(parsed.error());
    if (!load_) start_load_and_await_bookings(cluster);  // in an idle group, there is nothing to lie about
    run_to_end({"fault", "set", std::to_string(request.replica.value), request.strategy});
  }

  // The lie should be about bookings, and not about the requests with which the load begins.
  void start_load_and_await_bookings(const ClusterDir& cluster) {
    constexpr std::uint64_t kSlotsBeforeBookings = 6;  // one for each client, and one that opens the voyage
    const auto executed = [&] {
      return ask_group(cluster, 1s, false).reached(cluster.quorums(), &StatusReport::executed);
    };
    const SequenceNumber last = executed().plus(kSlotsBeforeBookings);
    start_steady_load();
    const auto deadline = std::chrono::steady_clock::now() + 10s;
    while (executed() <= last && !stop_.stop_requested() && std::chrono::steady_clock::now() < deadline)
      std::this_thread::sleep_for(100ms);
  }

  void change(const ClusterDir& cluster, const FaultRequest& request) {
    if (change_) throw UserError("a change of the group is under way; wait for it");
    Words words = {"group", "change"};
    const bool to_pbft = request.action == "engine" && !cluster.config.kind().signs;
    if (request.action == "engine") words.insert(words.end(), {"--engine", to_pbft ? "pbft" : "raft"});
    if (request.action == "add" || (to_pbft && cluster.quorums().n < engine_kind("pbft")->min_replicas))
      words.insert(words.end(), {"--add", cluster.config.replicas.begin()->second.host});
    if (kReplicaActions.contains(request.action))
      words.insert(words.end(), {"--" + request.action, std::to_string(request.replica.value)});
    start(change_, std::move(words));
  }

  const ClusterDir known_;
  EventBuffer& event_buffer_;
  const std::stop_token stop_;
  std::optional<Job> change_, load_;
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
        ActionRunner runner(known, event_buffer, stop);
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
