#include "lab/sim/run.hpp"

#include <fmt/format.h>

#include <algorithm>

#include "lab/sim/oracles/audit_oracle.hpp"
#include "lab/sim/oracles/reconfig_oracles.hpp"
#include "lab/sim/reconfiguration_schedule.hpp"
#include "net/transport/link_watch.hpp"
#include "replica/replica.hpp"
#include "sdk/client/retransmission_timer.hpp"

namespace breakwater::sim {

namespace {

constexpr std::uint64_t kTransferMs = 5000;  // time to catch up, in addition to the view changes
constexpr std::uint64_t kAuditedEvery = 4;   // one run in this many is audited
constexpr std::uint64_t kElections = 10;     // how many elections a healed group may need
constexpr std::uint32_t kLastAttempts = 4;

}  // namespace

Run::Run(const ClusterOptions& options, bool may_be_unsafe, const std::function<void(Cluster&)>& prepare)
    : may_be_unsafe_(may_be_unsafe), world_(options) {
  if (options.may_change) oracles_ = std::make_unique<ReconfigOracles>(world_);
  else oracles_ = make_engine_oracles(world_, world_.group().history().latest());
  if (prepare) prepare(world_);
  oracles_->expect(options.service);
  world_.observe(*oracles_);
  if (options.reconfiguration_schedule)
    apply_reconfiguration_schedule(world_, reconfiguration_schedule(*options.reconfiguration_schedule));
}

RunResult Run::outcome() const {
  RunResult out;
  out.violation = found_;
  out.faults = world_.faults().counts();
  if (const std::size_t slots = oracles_->decided_twice().size(); slots > 0) out.faults["slot-decided-twice"] = slots;
  if (const std::size_t reconfigurations = world_.group().history().reconfigurations().size(); reconfigurations > 0)
    out.faults["reconfig"] = reconfigurations;
  out.commands = world_.clients().submissions();
  out.slots = oracles_->slots();
  out.simulated_ms = world_.now_ms();
  out.hand_overs = oracles_->hand_overs();
  out.other_view_changes = oracles_->other_view_changes();
  out.trace_hash = world_.network().trace_hash();
  return out;
}

audit::Report Run::audit() { return AuditOracle(world_, may_be_unsafe_, oracles_->decided_twice()).report(); }

// How long the healed cluster may take to answer every request. A client may just have begun its longest timeout.
std::uint64_t Run::liveness_timeout_ms() const {
  const ClusterOptions& o = world_.options();
  const std::uint32_t f = o.may_change ? Quorums::byzantine(o.hosts()).f : world_.group().quorums().f;
  const bool elects = o.descriptor().elects_leader && !o.may_change;
  const std::uint64_t ticks =
      elects ? kElections * 2 * o.election_timeout_ticks : (f + 2) * o.view_change_timeout_cap_ticks;
  const bool has_stalled = world_.faults().counts().contains("stall");
  const auto stall_ms = static_cast<std::uint64_t>(std::chrono::milliseconds(LinkWatch::kLongestStall).count());
  const auto resend_ms = static_cast<std::uint64_t>(2 * RetransmissionTimer::kMaxFirstTimeout.count());
  return ticks * kTickMs + kTransferMs + resend_ms + (has_stalled ? stall_ms : 0);
}

bool Run::advance(std::uint64_t until_ms) {
  while (world_.now_ms() < until_ms && !found_) {
    world_.run_for(std::min(kTickMs, until_ms - world_.now_ms()));
    if (may_be_unsafe_) continue;
    found_ = oracles_->violation();
    const bool tolerates_liars = world_.options().max_byzantine() > 0 || world_.options().byzantine.empty();
    if (!found_ && tolerates_liars) found_ = world_.reported_violation();
  }
  return !found_;
}

bool Run::advance_until(const std::function<bool()>& holds, std::uint64_t limit_ms) {
  const std::uint64_t end = world_.now_ms() + limit_ms;
  while (!holds() && world_.now_ms() < end && advance(world_.now_ms() + kTickMs)) {
  }
  return holds();
}

void Run::end_faults() {
  check_stores();
  if (!found_) world_.faults().recover();
}

void Run::check_recovery() {
  if (found_) return;
  const ClusterOptions& o = world_.options();
  if (may_be_unsafe_) {
    advance(world_.now_ms() + kTransferMs);
  } else {
    check_liveness();
    if (!found_ && o.may_change && !o.reconfiguration_schedule) change_once_more();
    const bool lacks_progress = found_ && (found_->property == "liveness" || found_->property == "bounded-wait");
    if (lacks_progress && !world_.survives_damage()) {
      world_.context().count("damage-stops-group");
      found_.reset();
      if (o.may_change) return check_stores();  // the audit of a change expects that each member has caught up
    }
    check_stores();
  }
  if (!found_ && o.lies_end) check_former_byzantine();
  // An audit takes a tenth of a run's time, so only some seeds get one. A run with more than f Byzantine replicas
  // always does, unless the engine signs nothing, so that the stores prove nothing.
  const bool is_audited = may_be_unsafe_ ? o.descriptor().signs : Random(o.seed).below(kAuditedEvery) == 0;
  if (!found_ && is_audited) found_ = AuditOracle(world_, may_be_unsafe_, oracles_->decided_twice()).run();
}

// The bound of docs/design/timing.md, "Why no client starves", for a group whose timeouts may have grown to their cap.
// Before it begins, a client waits for its first timeout. Raft has no liars, and may need its elections.
std::uint64_t Run::call_bound_ms() const {
  const ClusterOptions& o = world_.options();
  const Configuration& group = world_.group().history().latest().configuration;
  const std::uint64_t per_liar = o.primary_term_ticks + 5 * o.view_change_timeout_cap_ticks / 2;
  const std::uint64_t ticks = group.descriptor().elects_leader
                                  ? kElections * 2 * o.election_timeout_ticks
                                  : group.quorums().f * per_liar + o.view_change_timeout_ticks;
  return ticks * kTickMs + static_cast<std::uint64_t>(RetransmissionTimer::kMaxFirstTimeout.count());
}

// Runs when the links and clocks of the correct parties are sound again, and the liars go on. A new gateway's calls
// must execute within call_bound_ms(). If the run has had a flood, so must one request of each correct client. Every
// correct member must then catch up.
void Run::check_progress_under_attack() {
  const auto sample = world_.options().own_service.sample_command;
  const std::vector<Bytes> commands{sample != nullptr ? to_bytes(sample(0)) : booking::encode(booking::Cancel{"none"})};
  world_.clients().call_through_gateway(1, commands, 3, call_bound_ms());
  for (std::uint32_t client = 0; client <= kDesks && world_.faults().counts().contains("flood"); ++client)
    world_.clients().submit_commands(client, commands);

  if (!advance_until([&] { return world_.all_answered(); }, call_bound_ms()) && !found_) {
    found_ =
        Violation{"bounded-wait", fmt::format("calls take longer than {} ms while the liars go on\n{}{}",
                                              call_bound_ms(), world_.clients().unanswered(), describe_replicas())};
  }

  const SequenceNumber reached = executed_by_members().second;
  if (!advance_until([&] { return executed_by_members().first >= reached; }, liveness_timeout_ms()) && !found_)
    found_ = Violation{"bounded-wait", "a correct replica stays behind while the liars go on\n" + describe_replicas()};
  world_.faults().attacker().end_streams();
}

// Returns the least and the most that the correct members have executed.
std::pair<SequenceNumber, SequenceNumber> Run::executed_by_members() {
  std::pair range(SequenceNumber(UINT64_MAX), SequenceNumber(0));
  for (const auto& [id, member] : world_.group().history().latest().configuration.replicas) {
    if (const Host& host = world_.host(id.value); host.is_up() && !host.is_faulty(member))
      range = {std::min(range.first, host.participant().executed()),
               std::max(range.second, host.participant().executed())};
  }
  return range;
}

// Checks that former liars work again: with f replicas down, the group must decide more slots than a log window holds.
void Run::check_former_byzantine() {
  const ClusterOptions& o = world_.options();
  std::optional<std::string> missing = await_answers();
  Random random(o.seed);
  const bool begins_at_leader = world_.host(0).is_up() && random.percent(67);
  const std::uint64_t first = begins_at_leader ? world_.host(0).status().view.value : random.below(o.replicas);
  for (std::uint32_t i = 0; i < world_.group().quorums().f && !missing; ++i)
    world_.host(static_cast<std::uint32_t>((first + i) % o.replicas)).crash();
  for (std::uint64_t slot = 0; slot <= o.log_window && !missing; ++slot) {
    if (o.own_service) world_.clients().submit_text(1, o.own_service.sample_command(slot));
    else world_.clients().submit(1, booking::Cancel{"none"});
    missing = await_answers();
  }
  if (missing && !found_ && !audit().violated()) found_ = Violation{"liveness", "the lies have ended, but " + *missing};
  world_.faults().recover();
}

// Checks that the healed group can still be reconfigured, so that no change has left it in a dead end.
void Run::change_once_more() {
  const Operator& active_operator = world_.group_changes().start({.attempts = kLastAttempts});
  check_liveness();
  if (found_ || active_operator.has_succeeded()) return;
  found_ = Violation{"liveness", fmt::format("the healed group cannot be changed: {}\n{}", active_operator.last_error(),
                                             describe_replicas())};
}

std::optional<std::string> Run::await_answers() {
  if (advance_until([&] { return world_.all_answered(); }, liveness_timeout_ms())) return std::nullopt;
  return fmt::format("not every request is answered\n{}{}", world_.clients().unanswered(), describe_replicas());
}

void Run::check_liveness() {
  const std::uint64_t limit_ms = liveness_timeout_ms();
  if (!advance_until([&] { return world_.group_changes().are_done(); }, kLastAttempts * limit_ms) && !found_)
    found_ = Violation{"liveness", "an operator still waits\n" + describe_replicas()};
  if (const auto missing = await_answers(); missing && !found_) found_ = Violation{"liveness", *missing};
  const bool is_under_attack = world_.faults().attacker().has_streams() || !world_.options().byzantine_ids().empty();
  if (!found_ && is_under_attack) check_progress_under_attack();
  const std::uint64_t end = world_.now_ms() + limit_ms;
  while (!converged() && world_.now_ms() < end && advance(world_.now_ms() + 10 * kTickMs)) {
  }
  if (!found_ && !converged())
    found_ = Violation{"liveness", "the correct replicas do not reach the same state\n" + describe_replicas()};
}

void Run::check_stores() {
  if (found_ || may_be_unsafe_) return;
  const std::string problem = world_.violation();
  if (!problem.empty()) found_ = Violation{"stores", problem};
}

bool Run::converged() {
  std::set<std::pair<SequenceNumber, Digest>> states;
  for (const auto& [id, member] : world_.group().history().latest().configuration.replicas) {
    const Host& host = world_.host(id.value);
    if (host.is_faulty(member)) continue;
    if (host.is_repairing() || (!host.is_up() && !host.is_free())) return false;
    if (host.is_up()) states.emplace(host.replica().executed(), host.replica().state_digest());
  }
  return states.size() <= 1 && (!world_.options().may_change || is_change_over());
}

// Whether the latest configuration has begun, no further one is ordered, and the members that left have been released.
bool Run::is_change_over() {
  for (std::uint32_t id = 0; id < world_.options().hosts(); ++id) {
    if (!world_.host(id).is_up() || world_.options().is_byzantine(id)) continue;
    const MemberRole member_role = world_.host(id).reconfigurator().member_role();
    const Replica* const replica = world_.host(id).reconfigurator().replica();
    if (member_role == MemberRole::votes && replica != nullptr && replica->group().end()) return false;
    if (member_role == MemberRole::leaves) return false;
  }
  return world_.group_changes().has_begun();
}

std::string Run::describe_replicas() {
  std::string out;
  for (std::uint32_t id = 0; id < world_.options().hosts(); ++id) {
    out += fmt::format("  {}: ", id);
    if (!world_.host(id).is_up()) {
      out += "down\n";
      continue;
    }
    const EngineStatus s = world_.host(id).status();
    if (world_.options().may_change) {
      const Reconfigurator& at = world_.host(id).reconfigurator();
      const Configuration& latest = at.chain().latest().configuration;
      out += fmt::format("in configuration {} of {} ({}, {} members), ", at.chain_entry().configuration.number,
                         latest.number, latest.engine, latest.replicas.size());
    }
    out += fmt::format("{}, view {}, decided {}, executed {}, stable {}{}{}\n", name_of(s.role), s.view.value,
                       s.chosen.value, s.executed.value, s.stable_checkpoint.value,
                       world_.options().is_byzantine(id) ? ", a liar" : "",
                       s.waiting_for.empty() ? "" : "; waits for " + s.waiting_for);
  }
  return out;
}

}  // namespace breakwater::sim
