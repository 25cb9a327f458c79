// Builds the result of `status` from the replicas' reports: a row for each replica, with notes on its problems.
#include "cli/output/status_output.hpp"

#include <algorithm>

#include "admin/process/hosts.hpp"
#include "admin/process/process.hpp"
#include "core/text/named_replicas.hpp"
#include "core/text/plural.hpp"
#include "node/events/event.hpp"
#include "node/monitoring/injected_faults.hpp"
#include "node/monitoring/store_health.hpp"

namespace breakwater::cli {

namespace {

std::string_view name_of(ReplicaProcess process) {
  constexpr std::string_view kNames[] = {"runs", "suspended", "gone", "elsewhere"};
  return kNames[static_cast<std::size_t>(process)];
}

Json counters_json(const StatusReport& r) {
  std::map<std::string, std::uint64_t> all = {{"slots", r.slots},
                                              {"requests", r.requests},
                                              {"commands", r.commands},
                                              {"transactions", r.transactions},
                                              {"signatures_made", r.signatures_made},
                                              {"verifications_done", r.verifications_done},
                                              {"bytes_in", r.bytes_in},
                                              {"bytes_out", r.bytes_out},
                                              {"dropped_sends", r.dropped_sends},
                                              {"refused_handshakes", r.refused_handshakes},
                                              {"clock_ms", r.clock_ms},
                                              {"agreed_time_ahead_ms", r.agreed_time_ahead_ms},
                                              {"capacity_used_percent", r.capacity_used_percent},
                                              {"quorum_round_trip_us", r.quorum_round_trip_us},
                                              {"first_event", r.first_event},
                                              {"fetches_state", r.fetches_state()},
                                              {"settled_slot", r.settled.value},
                                              {"slow_disk", r.has_slow_disk}};
  all.insert(r.debug_counters.begin(), r.debug_counters.end());
  for (const auto& [reason, count] : r.rejected)
    all[fmt::format("rejected_{}", kRejectReasonNames[static_cast<std::size_t>(reason)])] = count;
  for (const auto& [reason, count] : r.view_changes) all["view_changes: " + label_of(reason)] = count;
  for (const auto& [peer, us] : r.round_trips_us) all[fmt::format("round_trip_us_to_{}", peer.value)] = us;
  for (const auto& [peer, count] : r.missed_votes) all[fmt::format("missed_votes_of_{}", peer.value)] = count;
  for (const auto& [peer, slot] : r.mismatches) all[fmt::format("state_differs_from_{}", peer.value)] = slot.value;
  for (const ReplicaId peer : r.with_other_settings) all[fmt::format("other_rules_at_{}", peer.value)] = 1;
  for (const auto& [name, durations] :
       std::map<std::string, Durations>{{"commit", r.commits}, {"store_sync", r.syncs}}) {
    for (const auto& [us, count] : durations.counts)
      all[us == Durations::kUnbounded ? name + "_longer" : fmt::format("{}_to_{}_us", name, us)] = count;
    all[name + "_sum_us"] = durations.sum_us;
    all[name + "_recent_us"] = durations.recent_us;
  }
  return all;
}

// What each replica that was told to lie says about itself.
std::map<ReplicaId, std::uint64_t> lies_in(const GroupStatus& group) {
  std::map<ReplicaId, std::uint64_t> lies;
  for (const auto& [id, report] : group.reports) {
    if (!report.byzantine.empty() || report.lies > 0) lies[id] = report.lies;
  }
  return lies;
}

Json silent_replica_json(ReplicaId id, ReplicaProcess process) {
  return {{"id", id.value},          {"up", false},
          {"votes", false},          {"process", name_of(process)},
          {"role", nullptr},         {"version", nullptr},
          {"view", nullptr},         {"chosen", nullptr},
          {"executed", nullptr},     {"stable_checkpoint", nullptr},
          {"state_digest", nullptr}, {"suspects", Json::array()},
          {"byzantine", nullptr},    {"cut_off", Json::array()},
          {"slowed", Json::array()}, {"uptime_s", nullptr},
          {"rss_bytes", nullptr},    {"mutant", nullptr}};
}

Json replica_json(const ClusterDir& cluster, ReplicaId id, const StatusReport& r, const GroupStatus& group) {
  return {{"id", id.value},
          {"up", true},
          {"votes", group.voting().contains(id)},
          {"role", name_of(r.role)},
          {"version", or_null(r.version)},
          {"configuration", std::max(r.configuration, 1u)},
          {"view", r.view.value},
          {"hand_overs", view_changes_of(r).planned},
          {"unplanned_view_changes", view_changes_of(r).unplanned},
          {"chosen", r.chosen.value},
          {"executed", r.executed.value},
          {"stable_checkpoint", r.stable_checkpoint.value},
          {"state_digest", to_hex(r.state_digest.view())},
          {"suspects", events::numbers_of(r.suspects)},
          {"byzantine", or_null(r.byzantine)},
          {"mutant", or_null(r.mutant)},
          {"cut_off", events::numbers_of(r.cut_off)},
          {"slowed", events::numbers_of(r.slowed)},
          {"uptime_s", r.uptime_s},
          {"rss_bytes", r.rss_bytes},
          {"waiting_for", r.waiting_for},
          {"wait_cause", name_of(r.cause)},
          {"stalled_ms", r.stalled_ms},
          {"lag_slots", group.lag_of(r, cluster.quorums())},
          {"store", store_json(r)},
          {"counters", counters_json(r)}};
}

// Describes a replica that did not answer.
std::string silent_replica_text(const ClusterDir& cluster, const Member& replica, ReplicaProcess process) {
  if (replica.is_vacant() && !is_known_to_be_local(replica.host))
    return "has no keys of this configuration; on its host: breakwater " + lost_store_request(replica.id);
  if (replica.is_vacant())
    return "has no keys of this configuration: " +
           lost_store_command(cluster.replica_dir(replica.id) / "store", replica.id);
  switch (process) {
    case ReplicaProcess::runs:
      if (const auto problem = host_problem_of(cluster, replica.id)) return "waits for " + *problem;
      return "no answer, though its process runs: see " + (cluster.replica_dir(replica.id) / "log").string();
    case ReplicaProcess::suspended: {
      const auto pid = replica_pid(cluster, replica.id);
      return fmt::format("suspended{}", pid ? fmt::format(": 'kill -CONT {}' resumes it", *pid) : std::string());
    }
    case ReplicaProcess::gone: return "down";
    case ReplicaProcess::elsewhere: break;
  }
  return "no answer from " + replica.host;
}

// Returns the width of the column that shows `field`: its longest value and two spaces, but at least `narrowest`.
std::size_t column_width(const GroupStatus& group, auto StatusReport::* field, std::size_t narrowest) {
  for (const auto& [id, report] : group.reports)
    narrowest = std::max(narrowest, std::to_string((report.*field).value).size() + 2);
  return narrowest;
}
std::size_t view_column_width(const GroupStatus& group) { return column_width(group, &StatusReport::view, 6); }
std::size_t slot_column_width(const GroupStatus& group) { return column_width(group, &StatusReport::chosen, 10); }

std::string replica_row(const StatusReport& r, const GroupStatus& group) {
  constexpr std::size_t kRoleWidth = 13;  // a longer role takes a space from the next column
  const std::size_t view_width = kRoleWidth + view_column_width(group) - name_of(r.role).size();
  return fmt::format("{0}{1:>{8}}{2:>{7}}{3:>{7}}{4:>{7}}  {5}  {6}", name_of(r.role), r.view.value, r.chosen.value,
                     r.executed.value, r.stable_checkpoint.value, to_hex(r.state_digest.view()).substr(0, 8), r.version,
                     slot_column_width(group), view_width);
}

// Adds a line below the replica's row for each thing that is unusual about it.
void add_replica_notes(Lines& text, const ClusterDir& cluster, const StatusReport& r, const GroupStatus& group) {
  const auto note = [&](const std::string& line) { text.add("      {}", line); };
  if (!group.voting().contains(r.replica))
    note(group.behind.contains(r.replica) ? "does not vote, because it has fallen behind the others" : "does not vote");
  if (const auto skew = group.skewed_clocks.find(r.replica); skew != group.skewed_clocks.end()) {
    const auto s = std::chrono::duration_cast<std::chrono::seconds>(skew->second).count();
    note(fmt::format("its clock is {} s {} most others', so it cannot lead: let NTP set it", std::abs(s),
                     s > 0 ? "ahead of" : "behind"));
  }
  if (group.silent_peers.contains(r.replica)) note("the others have heard nothing from it for some seconds");
  else if (group.not_receiving.contains(r.replica)) {
    note("it hears too few others: check its firewall, and restart the others if its address has changed");
  } else if (const auto others = group.disconnected_peers.find(r.replica); others != group.disconnected_peers.end()) {
    note(fmt::format("it and {} have heard nothing from each other for some seconds", named_replicas(others->second)));
  }

  if (is_lying_strategy(r.byzantine)) note(fmt::format("BYZANTINE: {}, {}", r.byzantine, lies_in_words(r.lies)));
  else if (!r.byzantine.empty()) note(fmt::format("BYZANTINE: {}, which tells no lie", r.byzantine));
  if (!r.mutant.empty()) note("MUTANT: " + r.mutant);
  else if (r.is_marked_as_byzantine && !is_lying_strategy(r.byzantine)) note("counts as a liar until it has new keys");
  if (!r.cut_off.empty()) note("CUT OFF from " + named_replicas(r.cut_off));
  if (r.debug_counters.contains(kCounterOfCutClients)) note("CUT OFF from the clients");
  if (!r.slowed.empty()) note("SLOWED to " + named_replicas(r.slowed));

  const std::set<ReplicaId> all_convicted = group.convicted(cluster.config);
  std::set<ReplicaId> convicted, claimed;  // a suspicion that only one replica reports may itself be a lie
  for (const ReplicaId suspect : r.suspects) (all_convicted.contains(suspect) ? convicted : claimed).insert(suspect);
  if (!convicted.empty()) note("holds evidence against " + named_replicas(convicted));
  if (!claimed.empty()) note(fmt::format("claims that {} lied; an audit checks that", named_replicas(claimed)));

  if (!r.waiting_for.empty()) note("waits for " + r.waiting_for);
  const std::uint64_t ahead_ms = r.agreed_time_ahead_ms;
  constexpr std::uint64_t kReportThresholdMs = 60'000;
  if (ahead_ms > kReportThresholdMs) {
    note(fmt::format(
        "agreed time is {} s ahead of its clock; 'breakwater doctor' says what that means for calls and holds",
        ahead_ms / 1000));
  }
}

Lines status_heading(const HealthCheck& health_check, const Diagnosis& diagnosis) {
  const ClusterConfig& config = health_check.cluster.config;
  const GroupStatus& group = health_check.group;
  const Quorums q = config.quorums();
  Lines text("cluster {}  configuration {}  engine {}  n {}  {}", health_check.cluster.id().substr(0, 16),
             config.number, config.engine, q.n, config.descriptor().survives(q));

  const std::string verdict = verdict_line(diagnosis);
  if (group.can_decide && group.reports.size() < q.quorum)
    text.add("{}; only {} of {} can be reached from here", verdict, group.reports.size(), q.n);
  else text.add("{}; {} of {} vote, and a quorum needs {}", verdict, group.voting().size(), q.n, q.live_quorum());
  if (const std::string warning = config.bench.warning(); !warning.empty()) text.add("*** {} ***", warning);

  text.add("  id  role         {4:>{5}}{0:>{3}}{1:>{3}}{2:>{3}}  state     version", "decided", "executed", "stable",
           slot_column_width(group), "view", view_column_width(group));
  return text;
}

}  // namespace

Json store_json(const StatusReport& report) {
  const StoreHealth store = StoreHealth::in(report);
  return {{"checked_s_ago", or_null(store.checked_s_ago)},
          {"repairs", store.repairs},
          {"recent_repairs", store.recent_repairs}};
}

void add_store_checks(Lines& text, const GroupStatus& group) {
  std::uint64_t oldest_s = 0;
  std::set<ReplicaId> checked;
  std::string repairs;
  for (const auto& [id, report] : group.reports) {
    const StoreHealth store = StoreHealth::in(report);
    if (store.checked_s_ago) checked.insert(id);
    oldest_s = std::max(oldest_s, store.checked_s_ago.value_or(0));
    if (store.repairs > 0) repairs += fmt::format("; {} at replica {}", plural(store.repairs, "repair"), id.value);
  }
  if (checked.empty()) return;
  const std::string age = oldest_s < 120    ? fmt::format("{} s", oldest_s + 1)
                          : oldest_s < 7200 ? fmt::format("{} min", oldest_s / 60 + 1)
                                            : fmt::format("{} h", oldest_s / 3600 + 1);
  text.add("  stores: {} checked within the last {}{}", checked.size(), age,
           repairs.empty() ? "; no repairs" : repairs);
}

std::string verdict_line(const Diagnosis& diagnosis) {
  std::string word(name_of(diagnosis.verdict));
  if (diagnosis.verdict != Diagnosis::Verdict::healthy)
    std::ranges::transform(word, word.begin(),
                           [](char c) { return c == '_' ? ' ' : static_cast<char>(std::toupper(c)); });
  return fmt::format("{}: {}", word, diagnosis.summary);
}

CommandResult status_result(const HealthCheck& health_check, const Diagnosis& diagnosis) {
  const ClusterDir& cluster = health_check.cluster;
  const GroupStatus& group = health_check.group;
  Lines text = status_heading(health_check, diagnosis);
  Json replicas = Json::array();
  bool is_any_gone = false;
  for (const auto& [id, member] : cluster.config.replicas) {
    if (const auto report = group.reports.find(id); report != group.reports.end()) {
      replicas.push_back(replica_json(cluster, id, report->second, group));
      text.add("{:>4}  {}", id.value, replica_row(report->second, group));
      add_replica_notes(text, cluster, report->second, group);
    } else {
      const ReplicaProcess process = process_of(cluster, member);
      replicas.push_back(silent_replica_json(id, process));
      text.add("{:>4}  {}", id.value, silent_replica_text(cluster, member, process));
      is_any_gone |= process == ReplicaProcess::gone;
    }
  }
  add_store_checks(text, group);

  for (const Finding& finding : diagnosis.findings) {  // the table shows the other causes
    if (finding.cause == "fork" || finding.cause == "state_differs" || finding.cause == "liar" ||
        finding.cause == "twins")
      text.add("WARNING: {}", finding.what);
  }
  if (is_any_gone) text.add("Start the stopped replicas: {}", start_command(cluster));
  if (diagnosis.verdict != Diagnosis::Verdict::healthy)
    text.add("For causes and fixes: {}", command_for(cluster.dir, "doctor"));

  const Quorums q = cluster.quorums();
  Json json = {{"engine", cluster.config.engine},
               {"configuration", cluster.config.number},
               {"n", q.n},
               {"f", q.f},
               {"quorum", q.quorum},
               {"verdict", name_of(diagnosis.verdict)},
               {"quorum_healthy", diagnosis.faults_left.has_value()},
               {"cluster", cluster.id()},
               {"survives", cluster.config.descriptor().survives(q)},
               {"voting", group.voting().size()},
               {"absent", group.absent(q)},
               {"spare", or_null(diagnosis.faults_left)},
               {"liars_left", or_null(diagnosis.liars_left)},
               {"liars", events::numbers_of(diagnosis.liars)},
               {"lies", events::counts_by_id(lies_in(group))},
               {"convicted", events::numbers_of(group.convicted(cluster.config))},
               {"insecure", or_null(cluster.config.bench.warning())},
               {"replicas", std::move(replicas)}};
  return {std::move(json), std::move(text)};
}

}  // namespace breakwater::cli
