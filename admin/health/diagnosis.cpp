// Runs the checks behind `doctor`, and turns their findings into the group's verdict.
#include "admin/health/diagnosis.hpp"

#include <fmt/format.h>

#include <algorithm>

#include "admin/health/checks.hpp"
#include "audit/fault_margin.hpp"

namespace breakwater {

namespace doctor {
namespace {

using Verdict = Diagnosis::Verdict;

std::string describe_fork(const Examination& exam) {
  if (exam.group.conflict)
    return fmt::format("agreement is broken: slot {} was decided twice", exam.group.conflict->slot.value);
  return "agreement is broken: the replicas have different states or logs";
}

// True if the group may still elect a leader: a quorum runs and is not stalled, and one of those hears a quorum.
bool is_electing(const Examination& exam) {
  const auto takes_part = [&](const StatusReport& r) {
    return (votes(r) || r.role == ReplicaRole::candidate) && !exam.group.stalled.contains(r.replica);
  };
  const auto may_win = [&](const StatusReport& r) {
    return takes_part(r) && r.silent_peers.size() <= exam.quorums.n - exam.quorums.quorum;
  };
  return exam.cluster.config.descriptor().elects_leader && exam.count(takes_part) >= exam.quorums.quorum &&
         exam.count(may_win) > 0;
}

// Whether the group has stopped deciding. Silence alone does not show that, because this machine may be cut off. Nor
// does a connection that hangs, because a proxy may have accepted it.
bool is_stuck(const Examination& exam) {
  if (exam.health_check.probe == ProbeResult::key_refused || exam.health_check.has_progressed) return false;
  std::uint32_t lost = 0;
  for (const auto& [id, process] : exam.health_check.processes) {
    lost += process == ReplicaProcess::gone || process == ReplicaProcess::suspended || exam.is_missed(id) ||
            exam.cluster.config.replicas.at(id).is_vacant();
  }
  const bool are_all_known = lost == exam.health_check.processes.size();
  lost += static_cast<std::uint32_t>(exam.count([&](const StatusReport& r) {
    return !exam.group.voting().contains(r.replica) || exam.group.stalled.contains(r.replica);
  }));
  if (lost > exam.quorums.n - exam.quorums.quorum) return true;
  // A probe (test command) that was never sent proves nothing: it may have waited for another process with its key.
  return are_all_known && (exam.health_check.probe == ProbeResult::unanswered || !exam.group.can_decide);
}

// Returns the oldest undecided slot that a weak quorum reports, and the members whose votes a weak quorum lacks.
std::optional<OpenSlot> open_slot(const Examination& exam) {
  std::optional<OpenSlot> oldest;
  for (const auto& [id, report] : exam.group.reports) {
    if (!report.open || (oldest && oldest->slot <= report.open->slot)) continue;
    const auto agrees = [&](const StatusReport& other) {
      return other.open && other.open->slot == report.open->slot && other.open->phase == report.open->phase;
    };
    if (exam.count(agrees) < exam.quorums.weak) continue;
    oldest = {report.open->slot, report.open->phase, {}};
    for (const ReplicaId member : exam.quorums.ids()) {
      const auto lacks = [&](const StatusReport& other) {
        return agrees(other) && other.open->missing.contains(member);
      };
      if (exam.count(lacks) >= exam.quorums.weak) oldest->missing.insert(member);
    }
  }
  return oldest;
}

Diagnosis conclude(const Examination& exam, Verdict verdict, std::string summary,
                   std::optional<FaultMargin> margin = {}) {
  return {.verdict = verdict,
          .summary = std::move(summary),
          .faults_left = margin ? std::optional(margin->crashes_left) : std::nullopt,
          .liars_left = margin ? std::optional(margin->liars_left) : std::nullopt,
          .open = verdict == Verdict::stuck ? open_slot(exam) : std::nullopt,
          .findings = exam.findings,
          .distrusted = exam.distrusted,
          .liars = exam.byzantine,
          .agreed_time_ahead_ms = exam.agreed_time_ahead_ms()};
}

// The only place that chooses a verdict. `slow` counts the replicas that vote too late to stand in for a failed one.
Diagnosis judge(Examination& exam, std::uint32_t slow, bool is_other_group) {
  if (exam.is_forked) return conclude(exam, Verdict::forked, describe_fork(exam));

  std::set<ReplicaId> distrusted;
  for (const auto& [id, why] : exam.distrusted) distrusted.insert(id);
  const std::optional<std::uint32_t> spare = exam.group.spare(exam.quorums, distrusted);
  const ProbeResult probe = exam.health_check.probe;
  const bool works = probe == ProbeResult::answered || (probe == ProbeResult::not_tried && spare);
  const bool signs = exam.cluster.config.descriptor().signs && !exam.cluster.config.bench.insecure_unsigned_votes &&
                     !exam.cluster.config.bench.insecure_unsigned_requests;
  const std::uint32_t prompt_spare = std::max(spare.value_or(0), slow) - slow;
  const FaultMargin margin =
      fault_margin(exam.quorums, signs, exam.disputes.fewest_byzantine(exam.byzantine), prompt_spare);

  if (margin.is_compromised) {
    const std::string summary = "more replicas count as liars than the group tolerates, but no fork was found";
    return works ? conclude(exam, Verdict::compromised, summary + "; the group works", margin)
                 : conclude(exam, Verdict::compromised, summary + "; the group does not answer");
  }
  if (works && probe == ProbeResult::not_tried && are_clients_cut_off(exam))
    return conclude(exam, Verdict::degraded, "the replicas agree, but clients get no answers", margin);
  if (works) {
    if (exam.findings.empty() && spare != exam.quorums.n - exam.quorums.live_quorum())
      exam.find("changing", {}, "not all replicas counted as voters just now", "run this command again");
    const std::string state =
        exam.is_time_ahead() ? "the group refuses deadlines before its agreed time, but decides" : "the group works";
    return conclude(exam, exam.findings.empty() ? Verdict::healthy : Verdict::degraded,
                    state + ", and survives " + margin_text(margin), margin);
  }
  if (probe == ProbeResult::not_tried && is_electing(exam)) {
    exam.find("changing", {}, "the replicas have no leader just now", "run this command again");
    return conclude(exam, Verdict::cannot_tell, "the group is electing a leader");
  }
  if (!is_other_group && is_stuck(exam)) {
    check_agreement(exam);
    return conclude(exam, Verdict::stuck, "the group decides nothing");
  }
  if (exam.health_check.has_progressed) {
    exam.find("busy", {}, fmt::format("the group decides, but did not answer {} in time", exam.health_check.client),
              "run this with a longer --timeout");
  }
  return conclude(exam, Verdict::cannot_tell, "the group did not answer, but it may work for others");
}

Diagnosis examine(Examination& exam) {
  check_states(exam);
  check_this_machine(exam);
  const bool is_other_group = check_cluster_file(exam);
  for (const auto& [id, member] : exam.cluster.config.replicas) {
    const auto report = exam.group.reports.find(id);
    if (report == exam.group.reports.end()) check_silent_replica(exam, member);
    else check_report(exam, member, report->second);
    check_accusations(exam, member);
    check_injected_behavior(exam, id);
    check_twins(exam, member);
  }
  check_clocks(exam);
  check_tables(exam);
  check_links(exam);
  const std::uint32_t slow = check_laggards(exam);
  exam.findings.append_range(exam.health_check.local_findings);
  return judge(exam, slow, is_other_group);
}

}  // namespace
}  // namespace doctor

Diagnosis diagnose(const HealthCheck& health_check) {
  doctor::Examination exam(health_check);
  return doctor::examine(exam);
}

std::optional<std::string> problem_of(const StatusReport& report, const Diagnosis& diagnosis, const Quorums& quorums) {
  if (diagnosis.verdict == Diagnosis::Verdict::forked) return diagnosis.summary;
  if (const auto why = diagnosis.distrusted.find(report.replica); why != diagnosis.distrusted.end()) return why->second;
  const ReplicaRole role = report.role;
  const bool follows = role == ReplicaRole::follower || role == ReplicaRole::learner;
  const bool has_active_role =
      follows || role == ReplicaRole::primary || role == ReplicaRole::backup || role == ReplicaRole::leader;
  const bool is_isolated = report.silent_peers.size() > quorums.n - quorums.quorum;
  const bool is_stuck = report.cause == WaitCause::clock ||
                        (follows && (report.cause == WaitCause::leader || report.cause == WaitCause::members));
  if (has_active_role && !is_isolated && !is_stuck && !report.fetches_state() && !report.has_host_problem()) {
    const auto is_behind = [&](const Finding& f) { return f.cause == "behind" && f.replica == report.replica; };
    return std::ranges::any_of(diagnosis.findings, is_behind) ? std::optional("it has fallen behind the others")
                                                              : std::nullopt;
  }
  if (report.cause != WaitCause::none) return "it waits for " + report.waiting_for;
  return is_isolated ? "it hears fewer replicas than a quorum" : "it takes no part in decisions";
}

}  // namespace breakwater
