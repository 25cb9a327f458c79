// audit: reads the stores of all replicas, and checks that they agree, that no suite was sold twice, and who lied.
#include <fmt/ranges.h>

#include <algorithm>

#include "admin/health/health_check.hpp"
#include "admin/progress.hpp"
#include "admin/stores/cluster_audit.hpp"
#include "admin/stores/store_files.hpp"
#include "audit/blame.hpp"
#include "cli/commands/commands.hpp"
#include "core/text/printable.hpp"
#include "node/events/event.hpp"

namespace breakwater::cli {

namespace {

const Configuration& latest_of(const audit::Report& report) { return report.chain->latest().configuration; }

std::uint32_t configuration_of(const EvidenceSummary& evidence, const audit::Report& report) {
  return report.chain->named(evidence.first.statement.cluster)->configuration.number;
}

// Returns each replica that is convicted in a configuration that has ended, with the number of that configuration.
std::set<std::pair<ReplicaId, std::uint32_t>> accused_before(const audit::Report& report) {
  std::set<std::pair<ReplicaId, std::uint32_t>> accused;
  for (const EvidenceSummary& evidence : report.evidence) {
    if (evidence.first.statement.cluster == report.chain->latest().name) continue;
    accused.emplace(evidence.accused(), configuration_of(evidence, report));
  }
  return accused;
}

Json conflicts_json(const audit::Report& report) {
  Json conflicts = Json::array();
  for (const audit::Conflict& conflict : report.conflicts) {
    Json digests = Json::array(), replicas = Json::array();
    for (const auto& [digest, holders] : conflict.replicas) {
      digests.push_back(to_hex(digest.view()));
      replicas.push_back(events::numbers_of(holders));
    }
    conflicts.push_back({{"sequence", conflict.sequence.value},
                         {"configuration", report.chain->of_slot(conflict.sequence).configuration.number},
                         {"digests", std::move(digests)},
                         {"replicas", std::move(replicas)},
                         {"guilty", events::numbers_of(conflict.guilty)}});
  }
  return conflicts;
}

// An audit that cannot tell must not look like a success to a script that checks only the exit code.
int exit_code_of(audit::Verdict verdict) {
  switch (verdict) {
    case audit::Verdict::safe: return kDone;
    case audit::Verdict::violated: return kRefused;
    case audit::Verdict::indeterminate: break;
  }
  return kUnknown;
}

Json accountability_json(const audit::Report& report) {
  switch (report.accountability) {
    case audit::Accountability::complete: return "complete";
    case audit::Accountability::indeterminate: return "indeterminate";
    case audit::Accountability::no_conflict: break;
  }
  return nullptr;
}

// If a slot was decided twice, says whether the audit has convicted as many replicas as must have lied.
void add_accountability(Lines& text, const audit::Report& report) {
  if (report.accountability == audit::Accountability::no_conflict) return;
  const ChainEntry& chain_entry = report.chain->of_slot(report.conflicts.front().sequence);
  if (chain_entry.configuration.descriptor().signs) {
    const Quorums quorums = chain_entry.configuration.quorums();
    std::set<ReplicaId> guilty;
    for (const EvidenceSummary& evidence : report.evidence) {
      if (evidence.first.statement.cluster == chain_entry.name) guilty.insert(evidence.accused());
    }
    text.add("  it takes {} to decide a slot twice; {} of {} are convicted by their signatures",
             plural(quorums.f + 1, "replica that lies", "replicas that lie"), guilty.size(), quorums.n);
  }
  if (report.accountability == audit::Accountability::indeterminate)
    text.add("  the audit cannot tell who lied: {}", report.indeterminate_because);
}

const char* name_of(audit::CoverageGap::Why why) {
  switch (why) {
    case audit::CoverageGap::Why::missing: return "is not here";
    case audit::CoverageGap::Why::damaged: return "is damaged";
    case audit::CoverageGap::Why::ends_early: break;
  }
  return "ends early";
}

Json recomputed_json(const audit::Report& report) {
  Json runs = Json::array();
  for (const audit::RecomputedSlots& run : report.recomputed) {
    runs.push_back({{"checkpoint", run.is_from_checkpoint ? Json(run.after.value) : Json()},
                    {"from", run.after.next().value},
                    {"to", run.to.value}});
  }
  return runs;
}

Json report_json(const audit::Report& report, const std::vector<EvidenceFile>& files) {
  const Configuration& latest = latest_of(report);
  Json coverage_gaps = Json::array(), fault_bound_exceeded = Json::array();
  for (const audit::CoverageGap& u : report.coverage_gaps) {
    coverage_gaps.push_back({{"replica", u.replica.value},
                             {"configuration", u.configuration},
                             {"to", u.to.value},
                             {"store", name_of(u.why)}});
  }
  for (const audit::FaultBoundExceeded& o : report.fault_bound_exceeded)
    fault_bound_exceeded.push_back({{"configuration", o.configuration}, {"to", o.to.value}});

  Json evidence = Json::array(), damage = Json::array(), replaced = Json::array(), checkpoints = Json::array();
  for (const EvidenceFile& file : files) {
    evidence.push_back({{"accused", file.evidence.accused().value},
                        {"configuration", configuration_of(file.evidence, report)},
                        {"kind", file.evidence.kind},
                        {"view", file.evidence.view().value},
                        {"sequence", file.evidence.sequence().value},
                        {"file", file.file.string()}});
  }
  for (const auto& [id, number] : accused_before(report))
    replaced.push_back({{"replica", id.value}, {"configuration", number}});
  for (const SequenceNumber n : report.checkpoints_in_conflict) checkpoints.push_back(n.value);

  Json call_violations = Json::array();
  for (const audit::CallViolation& v : report.call_violations)
    call_violations.push_back({{"sequence", v.sequence.value}, {"client", v.client.value}, {"what", v.what}});
  for (const audit::Damage& d : report.damage) damage.push_back({{"replica", d.replica.value}, {"what", d.what}});

  return {
      {"verdict", verdict_name(report.verdict)},
      {"uncertainties", describe_each(report.uncertainties)},
      {"configuration", latest.number},
      {"engine", latest.engine},
      {"survives", latest.descriptor().survives(latest.quorums())},
      {"slots", report.slots},
      {"from", report.from.value},
      {"to", report.to.value},
      {"compared_from", report.compared_from.value},
      {"recomputed", recomputed_json(report)},
      {"unknown_decisions", std::move(coverage_gaps)},
      {"fault_bound_exceeded", std::move(fault_bound_exceeded)},
      {"conflicts", conflicts_json(report)},
      {"checkpoints_in_conflict", std::move(checkpoints)},
      {"double_sold", sales_json(report.double_sold)},
      {"call_violations", std::move(call_violations)},
      {"sales_are_known", report.sales_are_known},
      {"certificates",
       {{"checked", report.signatures.certificates_checked}, {"invalid", report.signatures.certificates_invalid}}},
      {"requests", {{"checked", report.signatures.requests_checked}, {"forged", report.signatures.requests_forged}}},
      {"evidence", std::move(evidence)},
      {"evidence_rejected", report.signatures.evidence_rejected},
      {"accused", events::numbers_of(report.accused)},
      {"liars", events::numbers_of(report.liars)},
      {"accused_before", events::numbers_of(report.accused_before)},
      {"accused_under_replaced_keys", std::move(replaced)},
      {"accountability", accountability_json(report)},
      {"state_digests_equal", !report.states_differ_at},
      {"common_checkpoint", or_null(report.common_checkpoint)},
      {"damage", std::move(damage)},
      {"missing_stores", events::numbers_of(report.missing)},
      {"former_damage", report.former_damage}};
}

bool covers_only_some_slots(const audit::Report& report) {
  return report.from.value > 1 || report.to.value < report.slots;
}

std::string slots_in_words(SequenceNumber from, SequenceNumber to) {
  return from == to ? fmt::format("slot {}", to.value) : fmt::format("slots {} to {}", from.value, to.value);
}

// Says where no suite was sold twice, if that is not the whole history.
std::string scope_of_sales(const audit::Report& report) {
  if (!report.uncertainties.empty()) return " in the recomputed slots";
  const auto begins_verdict = [&](const audit::RecomputedSlots& run) {
    return run.after.next() == report.from && run.is_from_checkpoint;
  };
  if (std::ranges::any_of(report.recomputed, begins_verdict)) {
    return fmt::format(" in the state of checkpoint {}{}", report.from.value - 1,
                       report.to < report.from ? "" : ", or in these slots");
  }
  if (report.to < report.from) return " in the recomputed slots";
  return covers_only_some_slots(report) ? " in these slots" : "";
}

void add_sales_check(Lines& text, const audit::Report& report) {
  const bool do_histories_differ =
      !report.conflicts.empty() || !report.checkpoints_in_conflict.empty() || report.states_differ_at;
  if (!report.knows_service) {
    text.add("  the audit knows no rule of this service, so it checks only that the replicas agree");
  } else if (do_histories_differ) {
    text.add("  the histories differ, so there may be double sales that these stores do not show");
  } else if (!report.sales_are_known) {
    text.add("  not all sales are recomputed, so there may be double sales that the audit does not show");
  } else if (report.double_sold.empty()) {
    text.add("  no suite was sold twice{}", scope_of_sales(report));
  }
}

void add_recomputed(Lines& text, const audit::Report& report) {
  for (const auto& [after, to, is_from_checkpoint] : report.recomputed) {
    const std::string start = is_from_checkpoint ? fmt::format(", from the state of checkpoint {}", after.value) : "";
    if (to > after) text.add("  recomputed: {}{}", slots_in_words(after.next(), to), start);
    else if (is_from_checkpoint) text.add("  checked: the state of checkpoint {}, which no slot follows", after.value);
  }
}

void add_signature_check(Lines& text, const audit::Report& report) {
  const auto signs = [](const ChainEntry& entry) { return entry.configuration.descriptor().signs; };
  if (std::ranges::none_of(report.chain->entries(), signs))
    return text.add("  nothing here is signed, so the audit can compare the logs, but cannot identify a liar");

  const audit::Signatures::Counts& counts = report.signatures;
  text.add("  {} checked, {} invalid; {} checked, {} forged", plural(counts.certificates_checked, "commit certificate"),
           counts.certificates_invalid, plural(counts.requests_checked, "client signature"), counts.requests_forged);
  for (const ChainEntry& entry : report.chain->entries()) {
    if (!signs(entry))
      text.add("  configuration {} signs nothing, so the audit only compares its logs", entry.configuration.number);
  }
}

void add_store_checks(Lines& text, const audit::Report& report) {
  for (const std::string& line : report.former_damage)
    text.add("  a former store is damaged, and may have held slots that contradict the others: {}", printable(line));
  for (const SequenceNumber n : report.checkpoints_in_conflict)
    text.add("  a quorum certified another state at checkpoint {}", n.value);
  if (report.states_differ_at) text.add("  state digests DIFFER after slot {}", report.states_differ_at->value);
  else if (report.common_checkpoint)
    text.add("  state digests equal at checkpoint {}", report.common_checkpoint->value);
  else text.add("  the stores have no checkpoint in common");

  for (const audit::Damage& d : report.damage) text.add("  replica {}: {}", d.replica.value, printable(d.what));
  for (const ReplicaId id : report.missing) text.add("  replica {} has no store here", id.value);
  if (!report.missing.empty())
    text.add("  to fetch a store, run this on its host: breakwater store copy --id N stores");
}

// Explains why the verdict leaves out the slots before a checkpoint or a reconfiguration.
void add_not_covered(Lines& text, const audit::Report& report) {
  if (report.compared_from < report.from) {
    text.add("  not covered: {}, which the audit could compare, but not recompute",
             slots_in_words(report.compared_from, SequenceNumber(report.from.value - 1)));
  }
  for (const audit::CoverageGap& gap : report.coverage_gaps) {
    text.add(
        "  not covered: slots 1 to {0}, because the store that replica {1} used in configuration {2} {3}; if {4} "
        "exists, bring it here as replica-{1}/store.former",
        gap.to.value, gap.replica.value, gap.configuration, name_of(gap.why),
        gap.why == audit::CoverageGap::Why::missing ? "it still" : "a whole copy");
  }
  for (const audit::FaultBoundExceeded& exceeded : report.fault_bound_exceeded) {
    text.add(
        "  not covered: slots 1 to {} and the change after them, because more members of configuration {} are "
        "convicted than it could tolerate; either those replicas lied, or their old keys leaked",
        exceeded.to.value, exceeded.configuration);
  }
}

// Names what the verdict covers, as in "12 slots in 4 stores of a ... group".
std::string audited_scope(const audit::Report& report) {
  std::string slots = plural(report.slots - report.chain->first_state().slot.value, "slot");
  if (report.to < report.from) {
    if (report.verdict == audit::Verdict::safe && report.slots > 0)
      slots = fmt::format("slots from {} on (none yet)", report.from.value);
  } else if (!report.violated() && covers_only_some_slots(report)) {
    slots = fmt::format("slots {} to {}", report.from.value, report.to.value);
  }

  const Configuration& latest = latest_of(report);
  const auto stores = std::ranges::count_if(latest.replicas, [&](const auto& member) {
    return !member.second.is_vacant() && !report.missing.contains(member.first);
  });
  return fmt::format("{} in {} of a {} group", slots, plural(stores, "store"), latest.engine);
}

void add_verdict(Lines& text, const audit::Report& report) {
  const Configuration& latest = latest_of(report);
  const std::string scope = audited_scope(report), survives = latest.descriptor().survives(latest.quorums());
  switch (report.verdict) {
    case audit::Verdict::safe: text.add("safe: {}; {}", scope, survives); break;
    case audit::Verdict::violated: text.add("VIOLATED: {}; {}", scope, survives); break;
    case audit::Verdict::indeterminate: text.add("CANNOT TELL: no contradiction in {}, but", scope); break;
  }

  for (const std::string& reason : describe_each(report.uncertainties)) text.add("  {}", printable(reason));
  if (!report.violated()) add_not_covered(text, report);
  for (const audit::LaggingStore& store : report.lagging_stores) {
    text.add("  the store of replica {} ends at slot {}{}", store.replica.value, store.end.value,
             store.is_old_copy()
                 ? fmt::format(", but it voted on slot {}: it is an old copy, and no replica may start on it",
                               store.voted.value)
                 : ": any later decisions of that replica are not known");
  }
  for (const Reconfiguration& change : report.chain->reconfigurations())
    text.add("  configuration {} ({}) decides from slot {}", change.next.number, change.next.engine,
             change.slot.value + 1);
}

void add_violations(Lines& text, const audit::Report& report) {
  constexpr std::size_t kListed = 20;
  const bool was_reconfigured = !report.chain->reconfigurations().empty();
  list_first(text, report.conflicts, kListed, "slot", [](const audit::Conflict& conflict) {
    return fmt::format("slot {} was decided in {} ways", conflict.sequence.value, conflict.replicas.size());
  });
  list_first(text, report.double_sold, kListed, "suite", [&](const audit::DoubleSale& sale) {
    return fmt::format("voyage {}, suite {} was sold to bookings {}{}", sale.suite.voyage, sale.suite.suite,
                       fmt::join(sale.bookings, ", "),
                       was_reconfigured ? fmt::format(", last in slot {}", sale.sequence.value) : "");
  });
  list_first(text, report.call_violations, kListed, "call", [](const audit::CallViolation& call) {
    return fmt::format("slot {}, client {}: {}", call.sequence.value, call.client.value, call.what);
  });
}

void add_convicted(Lines& text, const audit::Report& report) {
  for (const ReplicaId id : report.accused) text.add("  convicted: replica {}", id.value);
  for (const auto& [id, number] : accused_before(report)) {
    text.add("  convicted in configuration {}: replica {}{}", number, id.value,
             report.chain->is_cleared_after(number, id) ? ", which has been replaced, removed or pardoned since" : "");
  }
  for (const ReplicaId id : report.liars) {
    if (!report.accused.contains(id)) text.add("  counts as a liar: replica {}", id.value);
  }
}

// Lists one file for each replica and kind of lie, because a replica may repeat its lie in every slot.
void add_evidence_files(Lines& text, const std::vector<EvidenceFile>& files, const ClusterDir& cluster) {
  if (files.empty() || files.front().file.empty()) return;
  std::set<std::pair<ReplicaId, std::string_view>> shown;
  for (const EvidenceFile& file : files) {
    if (shown.emplace(file.evidence.accused(), file.evidence.kind).second) text.add("    {}", file.file.string());
  }
  if (shown.size() < files.size())
    text.add("    and {} of these kinds; --json lists all", plural(files.size() - shown.size(), "more file"));
  text.add("  check the files with public keys alone: breakwater evidence verify FILES --roster {}",
           shell_word(cluster.cluster_file().string()));
}

CommandResult audit_result(const audit::Report& report, const std::vector<EvidenceFile>& files,
                           const ClusterDir& cluster) {
  Lines text;
  add_verdict(text, report);
  add_violations(text, report);
  add_sales_check(text, report);
  add_signature_check(text, report);
  add_recomputed(text, report);
  add_store_checks(text, report);
  add_accountability(text, report);
  add_convicted(text, report);
  add_evidence_files(text, files, cluster);
  return {report_json(report, files), text, exit_code_of(report.verdict)};
}

CommandResult audit_cluster(const GlobalOptions& options) {
  continue_in_child_process();
  const ClusterDir cluster = open_cluster(options.cluster());
  std::optional<ProgressLine> line;
  const auto progress = [&](ReplicaId id, audit::Progress now) {
    if (now.slots_read == 1) line.emplace("slots", 1 + now.slots_left);
    if (now.slots_read % 64 == 0) line->show(now.slots_read, fmt::format("in the store of replica {}", id.value));
  };
  audit::Report report = audit_stores(cluster, progress, options.program);
  audit::add_known_liars(report, marked_byzantine(cluster, latest_of(report)));
  line.reset();

  std::vector<EvidenceFile> evidence;
  std::vector<Gap> gaps;
  try {
    evidence = write_evidence(cluster, report);
  } catch (const std::runtime_error& error) {  // the verdict is still valid
    gaps.push_back({"evidence_not_written", fmt::format("the evidence is not written to files: {}", error.what())});
    for (const EvidenceSummary& e : report.evidence) evidence.push_back({e, {}});
  }
  CommandResult result = audit_result(report, evidence, cluster);
  result.gaps = std::move(gaps);
  return result;
}

}  // namespace

void add_audit_command(Subcommand app, const GlobalOptions& options) {
  Subcommand command =
      app.add_subcommand("audit", "check all stores in the cluster directory: do they agree, and did a replica lie?");
  command.runs([&options] { return audit_cluster(options); });
}

}  // namespace breakwater::cli
