// Checks each member: why a silent one does not answer, and what the report of any other one shows.
#include <fmt/format.h>

#include <algorithm>

#include "admin/health/checks.hpp"
#include "admin/health/diagnosis.hpp"
#include "admin/health/remedies.hpp"
#include "core/text/plural.hpp"
#include "node/monitoring/store_health.hpp"
#include "sdk/config/suggested_commands.hpp"
#include "store/damage/verdict.hpp"
#include "store/files/system_errors.hpp"

namespace breakwater::doctor {

namespace {

void check_stopped_replica(Examination& exam, ReplicaId id) {
  const std::string start = is_stopped(exam.cluster)
                                ? start_command(exam.cluster)
                                : command_for(exam.cluster.dir, fmt::format("start --detach --id {}", id.value));
  const auto error = exam.health_check.errors.find(id);
  if (error == exam.health_check.errors.end()) return exam.find("down", id, named(id) + " does not run", start);
  if (const std::size_t at = error->second.find(kLostPromise); at != std::string::npos) {
    return exam.find("down", id,
                     fmt::format("{} has stopped: {}{}", named(id), error->second.substr(0, at), kLostPromise),
                     way_back_for(exam.health_check, exam.cluster.config.replicas.at(id)));
  }
  exam.find("down", id, fmt::format("{} has stopped: {}", named(id), error->second),
            fmt::format("remove the cause, then: {}; but if its store or key is lost, old or damaged: {}", start,
                        way_back_for(exam.health_check, exam.cluster.config.replicas.at(id))));
}

// From outside, a blocked process looks like a proxy that still tries to reach one which has ended.
void check_hanging_connection(Examination& exam, const Member& member) {
  const ReplicaId id = member.id;
  const std::string seen =
      fmt::format("a connection to {} port {} opens, but gets no answer", member.host, member.client_port);
  const std::string fix = fmt::format(
      "on its host, run: breakwater health --id {}; that shows whether its process runs and answers. If it is "
      "healthy, check any proxy in between",
      id.value);
  if (exam.is_missed(id)) exam.find("down", id, fmt::format("the others do not hear {}; {}", named(id), seen), fix);
  else exam.find("hangs", id, fmt::format("{} does not answer this machine; {}", named(id), seen), fix);
}

// The port is not to blame. A small probe also passes where the path loses large packets, but a TLS handshake does not.
void check_open_port(Examination& exam, const Member& member) {
  const ReplicaId id = member.id;
  const bool runs_here = exam.health_check.processes.at(id) == ReplicaProcess::runs;
  const std::string seen = fmt::format("a connection to {} port {} opens", member.host, member.client_port);
  std::string fix = "check that this machine's cluster.toml and key are current; " + log_of(exam.cluster, member);
  if (!runs_here) {
    constexpr int kFullPingBytes = 1452;  // with the headers of IPv6, they fill an Ethernet frame
    fix = fmt::format("check that large packets pass (MTU): ping -M do -s {} {}; check any proxy in between; {}",
                      kFullPingBytes, shell_word(member.host), fix);
  }

  if (!runs_here && exam.is_missed(id))
    exam.find("down", id, fmt::format("{} does not answer, and the others do not hear it; {}", named(id), seen), fix);
  else exam.find("no_answer", id, fmt::format("{} does not answer this machine, but {}", named(id), seen), fix);
}

}  // namespace

void check_silent_replica(Examination& exam, const Member& member) {
  const ReplicaId id = member.id;
  const ReplicaProcess process = exam.health_check.processes.at(id);
  if (member.is_vacant()) {
    exam.find("no_keys", id, named(id) + " has no keys of this configuration", replacement_of(exam.cluster, member));
  } else if (process == ReplicaProcess::gone) {
    check_stopped_replica(exam, id);
  } else if (process == ReplicaProcess::suspended) {
    exam.find("suspended", id, named(id) + " is suspended",
              fmt::format("kill -CONT $(cat {})", shell_word((exam.cluster.replica_dir(id) / "pid").string())));
  } else if (exam.health_check.waits.contains(id)) {
    exam.find("host", id, fmt::format("{} waits for {}", named(id), exam.health_check.waits.at(id)),
              "fix that on its host; the replica then goes on by itself");
  } else if (exam.health_check.unresolved.contains(id)) {
    exam.find("name", id, fmt::format("the name {} of {} has no address on this machine", member.host, named(id)),
              "check its spelling, the name server and /etc/hosts: getent ahosts " + shell_word(member.host));
  } else if (exam.health_check.hanging.contains(id)) {
    check_hanging_connection(exam, member);
  } else if (exam.health_check.listening.contains(id)) {
    check_open_port(exam, member);
  } else if (process == ReplicaProcess::runs) {
    exam.find("no_answer", id, named(id) + " runs, but does not answer",
              fmt::format("check that port {} is open; {}", member.client_port, log_of(exam.cluster, member)));
  } else if (exam.is_missed(id)) {
    exam.find("down", id, named(id) + " does not answer, and the others do not hear it",
              fmt::format("{}; admit any key request there, or: systemctl start breakwater-replica@{}",
                          log_of(exam.cluster, member), id.value));
  } else {
    exam.find("no_answer", id, named(id) + " does not answer this machine",
              fmt::format("check that {} port {} is open from here; there, run: breakwater health", member.host,
                          member.client_port));
  }
}

void check_report(Examination& exam, const Member& member, const StatusReport& report) {
  const ReplicaId id = member.id;
  const std::string host = fmt::format("on {}: ", member.host),
                    waits = report.waiting_for.empty()
                                ? ""
                                : "; it says that it waits for " + quoted_claim(report.waiting_for);
  if (report.cause == WaitCause::file_size_limit) {
    exam.find("full_disk", id, fmt::format("the store of {} has reached the file size limit of its process", named(id)),
              host + fix_for_errno(EFBIG));
  } else if (report.cause == WaitCause::full_store) {
    exam.find("full_store", id, fmt::format("the store of {} has reached its greatest size", named(id)),
              "lower archive_mib, stop the replica, then " + replacement_of(exam.cluster, member));
  } else if (report.cause == WaitCause::descriptors) {
    exam.find("host", id, named(id) + " has no file descriptors left", host + fix_for_errno(EMFILE));
  } else if (report.has_host_problem()) {
    exam.find("host", id, named(id) + " cannot open all its connections",
              fmt::format("{}breakwater health --id {} gives the cause", host, id.value));
  } else if (report.role == ReplicaRole::paused) {
    exam.find("full_disk", id, fmt::format("the disk of {} is full", named(id)),
              host + "free space; the replica then goes on by itself");
  } else if (report.role == ReplicaRole::quarantined && exam.is_forked) {
    exam.find("not_voting", id, named(id) + " has stopped voting, because it saw that agreement is at risk",
              "keep its store: the audit needs it");
  } else if (report.role == ReplicaRole::quarantined) {
    exam.find("wrong_state", id,
              fmt::format("{} has stopped voting, because it takes its own state to be wrong{}", named(id), waits),
              "if that lasts, " + replacement_of(exam.cluster, member));
  } else if (report.role == ReplicaRole::repairing) {
    exam.find("repairing", id, fmt::format("{} repairs its damaged store{}", named(id), waits),
              fmt::format("let all other replicas run, then: {}; if no peer has what it lacks, stop it, then: {}",
                          command_for(exam.cluster.dir, "status --wait"), way_back_for(exam.health_check, member)));
  } else if (report.fetches_state()) {
    exam.find("fetches_state", id, fmt::format("{} is fetching the state from its peers{}", named(id), waits),
              command_for(exam.cluster.dir, "status --wait"));
  } else if (!votes(report) && report.role != ReplicaRole::candidate) {  // an election is not a fault
    exam.find("not_voting", id, fmt::format("{} does not vote ({}){}", named(id), name_of(report.role), waits),
              "if that lasts, " + log_of(exam.cluster, member));
  } else if (exam.group.far_ahead.contains(id)) {
    const std::string change =
        exam.cluster.config.fault_injection ? "fault reset" : fmt::format("group change --rotate {}", id.value);
    exam.find(
        "not_voting", id,
        fmt::format("{} does not vote, because it waits in view {}, far ahead of the others", named(id),
                    report.view.value),
        "change the configuration, which resets all replicas to view 0: " + command_for(exam.cluster.dir, change));
  } else if (exam.group.behind.contains(id) && !exam.is_missed(id)) {  // a broken link gets its own finding
    exam.find(
        "behind", id,
        fmt::format("{} has fallen behind the others by {}{}", named(id),
                    plural(exam.group.lag_of(report, exam.quorums), "slot"), waits),
        command_for(exam.cluster.dir, "status --wait") + "; if it does not catch up, " + log_of(exam.cluster, member));
  }
  if (const std::uint64_t ms = report.syncs.recent_us / 1000; ms >= kSlowSyncMs || report.has_slow_disk) {
    exam.find("slow_disk", id, fmt::format("the disk of {} needs {} ms for a write", named(id), ms),
              host + "see what else uses it (iostat -x 1), or move the replica");
  }
  if (const StoreHealth store = StoreHealth::in(report); store.keeps_failing()) {
    exam.find("failing_disk", id,
              fmt::format("{} has repaired its store {} times within {} days", named(id), store.recent_repairs,
                          StoreHealth::kRecentDays),
              host + "read dmesg, and replace the disk; see docs/operate/trouble.md, \"A damaged store\"");
  }
  if (const auto skew = exam.group.skewed_clocks.find(id); skew != exam.group.skewed_clocks.end()) {
    const auto s = std::chrono::duration_cast<std::chrono::seconds>(skew->second).count();
    exam.find(
        "clock", id,
        fmt::format("the clock of {} is {} s {} the others'", named(id), std::abs(s), s > 0 ? "ahead of" : "behind"),
        host + "timedatectl set-ntp true");
  }
}

}  // namespace breakwater::doctor
