#include "faults/sim/run.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <cmath>

#include "crypto/memoization.hpp"
#include "faults/sim/oracles/audit_oracle.hpp"
#include "faults/sim/oracles/pbft_oracles.hpp"
#include "faults/sim/oracles/raft_oracles.hpp"
#include "faults/sim/oracles/reconfig_oracles.hpp"
#include "faults/sim/plan/plan_changes.hpp"

namespace breakwater::sim {

namespace {

constexpr std::uint64_t kTransferMs = 5000;  // time to catch up, in addition to the view changes
constexpr std::uint64_t kAuditedEvery = 4;   // one world in this many is audited
constexpr std::uint64_t kElections = 10;     // how many elections a healed Raft group may need
constexpr std::uint32_t kLastAttempts = 4;
constexpr std::uint64_t kServedWithinMs = 3000;

class Run {
 public:
  Run(const Plan& plan, const std::function<void(Cluster&)>& prepare)
      : plan_(plan), world_(plan.options), oracles_(make_oracles()) {
    if (prepare) prepare(world_);
    oracles_->expect(plan.options.service);
    world_.observe(*oracles_);
    if (plan.reconfiguration) apply_reconfiguration_schedule(world_, *plan.reconfiguration);
  }

  Outcome outcome() {
    under_faults();
    if (!found_) after_faults();
    if (!found_ && is_audited()) {
      found_ = AuditOracle(world_, plan_, oracles_->decided_twice()).run();
    }
    Outcome out;
    out.violation = found_;
    out.faults = world_.faults();
    if (const std::size_t slots = oracles_->decided_twice().size(); slots > 0) out.faults["slot-decided-twice"] = slots;
    if (const std::size_t reconfigurations = world_.history().reconfigurations().size(); reconfigurations > 0)
      out.faults["reconfig"] = reconfigurations;
    out.commands = world_.calls();
    out.slots = oracles_->slots();
    out.simulated_ms = world_.now_ms();
    out.highest_view = highest_view_;
    out.trace_hash = world_.trace_hash();
    return out;
  }

 private:
  std::unique_ptr<Oracles> make_oracles() {
    if (plan_.options.may_change) return std::make_unique<ReconfigOracles>(world_);
    if (plan_.options.engine == Engines::raft) return std::make_unique<RaftOracles>();
    return std::make_unique<PbftOracles>(plan_.options.replicas, world_.config(0).cluster, world_.crypto(),
                                         [this](ReplicaId id) { return world_.is_byzantine(id.value); });
  }

  // How long the healed world may take to answer every request.
  std::uint64_t liveness_timeout_ms() const {
    const ClusterOptions& o = plan_.options;
    const std::uint32_t f = o.may_change ? Quorums::byzantine(o.hosts()).f : world_.quorums().f;
    const bool is_raft = o.engine == Engines::raft && !o.may_change;
    const std::uint64_t ticks =
        is_raft ? kElections * 2 * o.election_timeout_ticks : (f + 2) * o.view_change_timeout_cap_ticks;
    return ticks * Cluster::kTickMs + kTransferMs;
  }

  // True when nothing is wrong yet.
  bool advance(std::uint64_t until_ms) {
    while (world_.now_ms() < until_ms && !found_) {
      world_.run_for(std::min(Cluster::kTickMs, until_ms - world_.now_ms()));
      if (!plan_.is_beyond_budget) found_ = oracles_->violation();
      if (!found_ && world_.search_adversary() != nullptr) check_starvation();
    }
    return !found_;
  }

  // One liar and one client may take half of each correct replica's time. If the liar is the primary, they may also
  // cost the group one view.
  void check_starvation() {
    if (world_.longest_wait_ms() <= kServedWithinMs) return;
    std::string detail = fmt::format("a request waits for {} ms\n{}", world_.longest_wait_ms(), describe_replicas());
    for (const SearchAdversary::Finding& finding : world_.search_adversary()->findings()) {
      detail +=
          fmt::format("  {}: {} ns a byte, {} times\n", finding.what, std::lround(finding.ns_per_byte), finding.sent);
    }
    found_ = Violation{"starvation", detail};
  }

  void under_faults() {
    auto fault = plan_.faults.begin();
    auto command = plan_.commands.begin();
    while (fault != plan_.faults.end() || command != plan_.commands.end()) {
      const bool is_fault =
          fault != plan_.faults.end() && (command == plan_.commands.end() || fault->at_ms <= command->at_ms);
      if (!advance(is_fault ? fault->at_ms : command->at_ms)) return;
      if (is_fault) {
        world_.apply(*fault++);
      } else {
        if (command->text.empty()) world_.submit(command->client, command->command);
        else world_.submit_text(command->client, command->text);
        ++command;
      }
    }
    if (!advance(plan_.faults_end_ms)) return;
    check_stores();
  }

  // An audit takes a tenth of a world's run time. Worlds in which liars can do harm are always audited.
  bool is_audited() const { return plan_.is_beyond_budget || plan_.options.seed % kAuditedEvery == 0; }

  void after_faults() {
    world_.end_faults();
    if (plan_.is_beyond_budget) {
      advance(world_.now_ms() + kTransferMs);
      return;
    }
    check_liveness();
    if (!found_ && plan_.options.may_change && !plan_.reconfiguration) change_once_more();
    if (!found_) check_stores();
  }

  // No change may leave the group in a dead end.
  void change_once_more() {
    Change change;
    change.attempts = kLastAttempts;
    const Operator& active_operator = world_.change(change);
    check_liveness();
    if (found_ || active_operator.has_succeeded()) return;
    found_ = Violation{"liveness", fmt::format("the healed group cannot be changed: {}\n{}",
                                               active_operator.last_error(), describe_replicas())};
  }

  void check_liveness() {
    const std::uint64_t limit_ms = liveness_timeout_ms();
    const std::uint64_t operator_deadline = world_.now_ms() + kLastAttempts * limit_ms;
    while (!world_.are_operators_done() && world_.now_ms() < operator_deadline &&
           advance(world_.now_ms() + Cluster::kTickMs)) {
    }
    if (!found_ && !world_.are_operators_done())
      found_ = Violation{"liveness", "an operator still waits\n" + describe_replicas()};
    const std::uint64_t end = world_.now_ms() + limit_ms;
    while (!world_.all_answered() && world_.now_ms() < end && advance(world_.now_ms() + Cluster::kTickMs)) {
    }
    if (!found_ && !world_.all_answered())
      found_ = Violation{"liveness",
                         fmt::format("not every request is answered\n{}{}", world_.unanswered(), describe_replicas())};
    while (!converged() && world_.now_ms() < end + limit_ms && advance(world_.now_ms() + 10 * Cluster::kTickMs)) {
    }
    if (!found_ && !converged())
      found_ = Violation{"liveness", "the correct replicas do not reach the same state\n" + describe_replicas()};
  }

  void check_stores() {
    if (plan_.is_beyond_budget) return;
    const std::string problem = world_.violation();
    if (!problem.empty()) found_ = Violation{"stores", problem};
  }

  template <class Visit>
  void each_correct(Visit visit) {
    for (const auto& [id, member] : world_.history().latest().configuration.replicas) {
      if (world_.is_up(id.value) && !world_.is_faulty(member)) visit(id.value);
    }
  }

  bool converged() {
    std::set<std::pair<SequenceNumber, Digest>> states;
    each_correct([&](std::uint32_t id) {
      states.emplace(world_.replica(id).executed(), world_.replica(id).state_digest());
      highest_view_ = std::max(highest_view_, world_.status(id).view.value);
    });
    return states.size() <= 1 && (!plan_.options.may_change || is_change_over());
  }

  // An ordered change has begun, and those who left are released.
  bool is_change_over() {
    for (std::uint32_t id = 0; id < plan_.options.hosts(); ++id) {
      if (!world_.is_up(id) || world_.is_byzantine(id)) continue;
      const MemberRole member_role = world_.reconfigurator(id).member_role();
      if (member_role == MemberRole::votes && world_.replica(id).group().end()) return false;
      if (member_role == MemberRole::leaves) return false;
    }
    return world_.has_begun();
  }

  std::string describe_replicas() {
    std::string out;
    for (std::uint32_t id = 0; id < plan_.options.hosts(); ++id) {
      out += fmt::format("  {}: ", id);
      if (!world_.is_up(id)) {
        out += "down\n";
        continue;
      }
      const EngineStatus s = world_.status(id);
      if (plan_.options.may_change) {
        const Reconfigurator& at = world_.reconfigurator(id);
        const Configuration& latest = at.chain().latest().configuration;
        out += fmt::format("in configuration {} of {} ({}, {} members), ", at.chain_entry().configuration.number,
                           latest.number, latest.engine, latest.replicas.size());
      }
      out += fmt::format("{}, view {}, chosen {}, executed {}, stable {}{}{}\n", s.role, s.view.value, s.chosen.value,
                         s.executed.value, s.stable_checkpoint.value, world_.is_byzantine(id) ? ", a liar" : "",
                         s.waiting_for.empty() ? "" : "; waits for " + s.waiting_for);
    }
    return out;
  }

  const Plan& plan_;
  const MemoizationScope memoization_;
  Cluster world_;
  std::unique_ptr<Oracles> oracles_;
  std::optional<Violation> found_;
  std::uint64_t highest_view_ = 0;
};

}  // namespace

Outcome run(const Plan& plan, const std::function<void(Cluster&)>& prepare) { return Run(plan, prepare).outcome(); }

}  // namespace breakwater::sim
