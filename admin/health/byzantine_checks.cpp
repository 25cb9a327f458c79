// Finds the members that count as Byzantine, or that the group cannot rely on for another reason.
#include <fmt/format.h>

#include <algorithm>

#include "admin/health/checks.hpp"
#include "admin/health/remedies.hpp"
#include "core/text/named_replicas.hpp"
#include "node/monitoring/injected_faults.hpp"
#include "sdk/config/suggested_commands.hpp"

namespace breakwater::doctor {

namespace {

void count_as_byzantine(Examination& exam, ReplicaId id, std::string why) {
  exam.byzantine.insert(id);
  exam.distrusted[id] = std::move(why);
}

}  // namespace

// Reports replicas whose states differ. After a fork it blames none of them, because the minority may be correct.
void check_states(Examination& exam) {
  const auto stop_and_audit =
      "take no more bookings, and find out if a suite was sold twice; " + audit_advice(exam.cluster);
  for (const ReplicaId id : exam.quorums.ids()) {
    std::set<ReplicaId> others = exam.disputes.differing_from(id);
    if (!exam.is_forked && exam.disputes.is_outvoted(id)) {
      count_as_byzantine(exam, id, "its state has differed from the others'");
      exam.find("state_differs", id,
                fmt::format("the state of {} has differed from the others': it is faulty, or they have deceived it",
                            named(id)),
                audit_advice(exam.cluster) + "; if the audit says safe, stop the replica, then " +
                    replacement_of(exam.cluster, exam.cluster.config.replicas.at(id)));
      continue;
    }
    std::erase_if(others,
                  [&](ReplicaId other) { return other < id || (!exam.is_forked && exam.disputes.is_outvoted(other)); });
    if (others.empty()) continue;
    exam.find(exam.is_forked ? "fork" : "state_differs", {},
              fmt::format("the state or log of {} differed from that of {} after slot {}", named(id),
                          named_replicas(others), exam.disputes.states.at({id, *others.begin()}).value),
              exam.is_forked ? stop_and_audit : audit_advice(exam.cluster));
  }
  if (exam.is_forked && exam.findings.empty())
    exam.find("fork", {}, "clients may have got conflicting answers", stop_and_audit);
}

void check_accusations(Examination& exam, const Member& member) {
  const ReplicaId id = member.id;
  const std::size_t accusers = exam.count([&](const StatusReport& report) { return report.suspects.contains(id); });
  if (exam.group.convicted(exam.cluster.config).contains(id)) {
    count_as_byzantine(exam, id, "it is convicted of lying");
    exam.find("liar", id, named(id) + " is convicted of lying",
              exam.cluster.config.fault_injection && !exam.is_forked
                  ? "to end the experiment, and pardon the convicted: " + command_for(exam.cluster.dir, "fault reset")
                  : audit_advice(exam.cluster) +
                        " writes the evidence; then replace the replica by one on a host that you trust");
  } else if (accusers > 0) {
    exam.find("accusation", {},
              fmt::format("evidence against {} is reported, but by too few replicas to convict it", named(id)),
              audit_advice(exam.cluster));
  }
  if (exam.has_other_settings(id)) {
    exam.find("old_cluster_file", id, named(id) + " has other settings than the group",
              fmt::format("on {}: take the group's cluster.toml and program, and restart the replica", member.host));
  }
}

// A replica that was told to lie, or runs a mutant, counts as Byzantine even if no evidence convicts it.
void check_injected_behavior(Examination& exam, ReplicaId id) {
  const StatusReport none;
  const StatusReport& report = exam.group.reports.contains(id) ? exam.group.reports.at(id) : none;
  const bool is_marked =
      exam.health_check.marked.contains(id) || (report.is_marked_as_byzantine && is_about(exam.cluster.config, report));
  const std::string fix =
      exam.cluster.config.fault_injection
          ? "to end the experiment: " + command_for(exam.cluster.dir, "fault reset")
          : "this group has no fault injection, so replace the replica by one on a host that you trust";
  const auto add = [&](const char* cause, const std::string& what, bool lies) {
    exam.find(cause, id, fmt::format("{} {}", named(id), what), fix);
    exam.distrusted.emplace(id, "it " + what);
    if (lies) exam.byzantine.insert(id);
  };

  if (!report.mutant.empty()) add("mutant", "runs the mutant " + quoted_claim(report.mutant), true);
  if (exam.byzantine.contains(id)) return;  // it already has a more serious finding
  if (!report.byzantine.empty()) {
    const std::string strategy = report.byzantine.substr(0, report.byzantine.find(':'));
    add("injected_fault", "was told to play " + quoted_claim(strategy), is_marked || is_lying_strategy(strategy));
  } else if (is_marked) {
    add("injected_fault", "was told to lie or ran a mutant, and counts as a liar until it has new keys", true);
  }
}

// Two processes with one key may vote for different things, as a liar does. So the member uses up a Byzantine fault.
void check_twins(Examination& exam, const Member& member) {
  if (!exam.group.twinned(exam.quorums).contains(member.id)) return;
  exam.byzantine.insert(member.id);
  exam.distrusted.emplace(member.id, "two processes use its key at once");

  std::string fix = fmt::format(
      "first stop the one that runs from a copy of replica-{}, delete that copy, and run doctor again in 10 s, "
      "because this finding outlasts the copy; only if you cannot tell which one is the copy, or cannot stop it, {}",
      member.id.value, replacement_of(exam.cluster, member));
  if (!exam.cluster.config.descriptor().signs)
    fix += "; in either case, find out if a suite was sold twice: " + audit_advice(exam.cluster);
  exam.find("twins", member.id, fmt::format("two processes use the key of {} at once", named(member.id)), fix);
}

}  // namespace breakwater::doctor
