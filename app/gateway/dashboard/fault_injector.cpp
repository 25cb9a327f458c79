#include "app/gateway/dashboard/fault_injector.hpp"

#include <csignal>
#include <iostream>
#include <nlohmann/json.hpp>

#include "app/gateway/dashboard/job.hpp"
#include "app/gateway/dashboard/demo_load.hpp"
#include "app/admin/process/link_faults.hpp"
#include "app/admin/process/process.hpp"
#include "app/node/engines/engine_adapter.hpp"
#include "app/node/os/process_table.hpp"

namespace breakwater::gateway {

namespace {

using namespace std::chrono_literals;

constexpr std::size_t kMostWishes = 8;
constexpr LinkFault kSlow{.delay_ms = 100, .jitter_ms = 20};
const std::set<std::string> kAboutReplica = {"lie", "restart", "kill", "cut", "slow", "remove", "replace"};
const std::set<std::string> kAboutGroup = {"heal", "book", "rush", "add", "engine"};

class Player {
 public:
  Player(Harbor known, Chronicle& chronicle) : known_(std::move(known)), chronicle_(chronicle) {}

  void play(const Wish& wish) {
    const Harbor harbor = open_again(known_);
    const std::string& action = wish.action;
    if (!harbor.config.fault_injection) throw UserError("this harbor no longer allows fault injection");
    if (kAboutReplica.contains(action) && !harbor.config.replicas.contains(wish.replica))
      throw UserError("the group has replicas " + ids_of(harbor.config));
    if (action == "lie" || action == "restart" || action == "kill") at_process(harbor, wish);
    else if (action == "cut" || action == "slow" || action == "heal") at_links(harbor, wish);
    else if (action == "book" || action == "rush") sell(harbor, action == "rush");
    else change(harbor, wish);
  }

  // Takes some milliseconds.
  void go_on() {
    std::erase_if(children_, has_ended);
    if (const auto end = change_ ? change_->end() : std::nullopt) {
      change_.reset();
      chronicle_.note(end->code == 0 ? "The change of the group is done." : end->last_line);
    }
    if (!sale_) return std::this_thread::sleep_for(20ms);
    std::unique_ptr<Sale> sale = std::move(sale_);  // an error ends it
    if (const auto result = sale->go_on()) chronicle_.note(*result);
    else sale_ = std::move(sale);
  }

  // The gateway stops. A change should not stay half made.
  void finish() {
    for (const auto end = std::chrono::steady_clock::now() + 20s; change_; std::this_thread::sleep_for(20ms)) {
      if (change_->end()) return;
      if (std::chrono::steady_clock::now() < end) continue;
      std::cerr << "breakwater: a change of the group is interrupted; see: " + command_for(known_.dir, "group show") +
                       "\n";
      return;
    }
  }

 private:
  // A replica gets its strategy when it starts.
  void at_process(const Harbor& harbor, const Wish& wish) {
    const std::string name = "Replica " + std::to_string(wish.replica.value);
    const std::string strategy = wish.action == "lie" ? wish.strategy : "";
    if (const auto parsed = parse_strategy(harbor.config, strategy); wish.action == "lie" && !parsed)
      throw UserError(parsed.error());
    if (!harbor.has_store(wish.replica)) throw UserError(name + " has no store on this machine");
    const std::optional<pid_t> pid = running_replica(harbor.dir, wish.replica.value);
    if (wish.action == "kill") {
      if (!pid || ::kill(*pid, SIGKILL) != 0) throw UserError(name + " does not run, or is another user's");
      return chronicle_.note(name + " was killed (kill -9).");
    }
    if (pid) stop_processes({*pid}, 5s);
    children_.push_back(spawn_replica(harbor, wish.replica, strategy));
    chronicle_.note(name + " was started again, and told to " +
                    (strategy.empty() ? "be honest." : "lie (--byzantine " + strategy + ")."));
    if (!strategy.empty() && !sale_) sell(harbor, false);  // in an idle group, there is nothing to lie about
  }

  void at_links(const Harbor& harbor, const Wish& wish) {
    const std::vector<ReplicaId> ids = harbor.quorums().ids();
    const bool is_cut = wish.action == "cut";
    const std::set<ReplicaId> deaf =
        wish.action == "heal" ? set_links(harbor, {}, 2s)
                              : set_links(harbor, {wish.replica}, {ids.begin(), ids.end()}, is_cut ? kCut : kSlow, 2s);
    const std::string links = "The links of replica " + std::to_string(wish.replica.value);
    chronicle_.note((wish.action == "heal" ? "All links are normal again."
                                           : links + (is_cut ? " are cut." : " now take 100 ms in each direction.")) +
                    (deaf.empty() ? "" : " Replica " + listed(deaf) + " did not confirm that."));
  }

  void sell(const Harbor& harbor, bool is_rush) {
    if (sale_) chronicle_.note("The sale of voyage " + sale_->voyage() + " ends here; its last outcomes are unknown.");
    sale_.reset();
    sale_ = std::make_unique<Sale>(harbor, is_rush ? 4000 : 48, is_rush ? 0ms : 1000ms);
    chronicle_.note("Two desks race for each suite of voyage " + sale_->voyage() + ".");
  }

  void change(const Harbor& harbor, const Wish& wish) {
    if (change_) throw UserError("a change of the group is under way; wait for it");
    std::vector<std::string> words = {"group", "change"};
    const bool to_pbft = wish.action == "engine" && !harbor.config.kind().signs;
    if (wish.action == "engine") words.insert(words.end(), {"--engine", to_pbft ? "pbft" : "raft"});
    if (wish.action == "add" || (to_pbft && harbor.quorums().n < engine_kind("pbft")->least_replicas))
      words.insert(words.end(), {"--add", harbor.config.replicas.begin()->second.host});
    if (kAboutReplica.contains(wish.action))
      words.insert(words.end(), {"--" + wish.action, std::to_string(wish.replica.value)});
    std::string line = "Running: breakwater";
    for (const std::string& word : words) line += " " + word;
    words.insert(words.end(), {"--dir", harbor.dir.string()});
    change_.emplace(std::move(words));
    chronicle_.note(line);
  }

  const Harbor known_;
  Chronicle& chronicle_;
  std::vector<pid_t> children_;  // replicas; they outlive the gateway
  std::optional<Job> change_;
  std::unique_ptr<Sale> sale_;
};

}  // namespace

std::expected<Wish, std::string> read_wish(const std::string& body) {
  constexpr std::size_t kMostBytes = 512;
  const auto json = nlohmann::json::parse(body.size() <= kMostBytes ? body : "", nullptr, false);
  const auto text = [&](const char* name) {
    return json.contains(name) && json[name].is_string() ? json[name].get<std::string>() : "";
  };
  Wish wish{text("action"), {}, text("strategy")};
  if (kAboutGroup.contains(wish.action)) return wish;
  if (!kAboutReplica.contains(wish.action))
    return std::unexpected("send a JSON object with an action of docs/dashboard.md");
  if (!json.contains("replica") || !json["replica"].is_number_unsigned() || json["replica"] >= Quorums::kIdLimit)
    return std::unexpected("this action needs the number of a replica");
  wish.replica = ReplicaId(json["replica"].get<std::uint32_t>());
  return wish;
}

std::string strategies_json() {
  return nlohmann::json({{"pbft", adversary::strategy_names(adversary::Group::pbft)},
                         {"raft", adversary::strategy_names(adversary::Group::raft)}})
      .dump();
}

Stage::Stage(Harbor harbor, Chronicle& chronicle)
    : thread_([this, known = std::move(harbor), &chronicle](const std::stop_token& stop) {
        Player player(known, chronicle);
        while (!stop.stop_requested()) {
          try {
            if (const std::optional<Wish> wish = next()) player.play(*wish);
            player.go_on();
          } catch (const std::runtime_error& error) {  // UserError, or a file
            chronicle.note(std::string("That did not work: ") + error.what());
          }
        }
        player.finish();
      }) {}

bool Stage::ask(Wish wish) {
  const std::lock_guard lock(mutex_);
  if (wishes_.size() >= kMostWishes) return false;
  wishes_.push_back(std::move(wish));
  return true;
}

std::optional<Wish> Stage::next() {
  const std::lock_guard lock(mutex_);
  if (wishes_.empty()) return std::nullopt;
  Wish wish = std::move(wishes_.front());
  wishes_.pop_front();
  return wish;
}

}  // namespace breakwater::gateway
