// audit: reads every store of the cluster and checks it all.
#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <iostream>
#include <ranges>

#include "admin/health/health_check.hpp"
#include "admin/progress.hpp"
#include "admin/stores/cluster_audit.hpp"
#include "admin/stores/isolated_read.hpp"
#include "audit/convictions.hpp"
#include "cli/commands/commands.hpp"
#include "cli/output/output.hpp"
#include "core/text/plural.hpp"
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

// "Cannot tell" has the exit code of an unknown outcome, for scripts that check only the exit code.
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

void print_accountability(const audit::Report& report) {
  if (report.accountability == audit::Accountability::no_conflict) return;
  const ChainEntry& chain_entry = report.chain->of_slot(report.conflicts.front().sequence);
  if (chain_entry.configuration.descriptor().signs) {
    const Quorums quorums = chain_entry.configuration.quorums();
    std::set<ReplicaId> guilty;
    for (const EvidenceSummary& evidence : report.evidence) {
      if (evidence.first.statement.cluster == chain_entry.name) guilty.insert(evidence.accused());
    }
    std::cout << "  it takes " << quorums.f + 1 << (quorums.f == 0 ? " replica that lies" : " replicas that lie")
              << " to decide a slot twice; " << guilty.size() << " of " << quorums.n
              << " are convicted by their signatures\n";
  }
  if (report.accountability == audit::Accountability::indeterminate) {
    std::cout << "  the audit cannot tell who lied: " << report.indeterminate_because << "\n";
  }
}

const char* name_of(audit::CoverageGap::Why why) {
  switch (why) {
    case audit::CoverageGap::Why::missing: return "is not here";
    case audit::CoverageGap::Why::damaged: return "is damaged";
    case audit::CoverageGap::Why::ends_early: break;
  }
  return "ends early";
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
      {"verdict", verdict_name(report)},
      {"uncertainties", report.uncertainties},
      {"configuration", latest.number},
      {"engine", latest.engine},
      {"survives", latest.descriptor().survives(latest.quorums())},
      {"slots", report.slots},
      {"from", report.from.value},
      {"to", report.to.value},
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

// Prints the grounds for the verdict.
void print_checks(const audit::Report& report) {
  const audit::Signatures::Counts& counts = report.signatures;
  if (!report.conflicts.empty() || !report.checkpoints_in_conflict.empty() || report.states_differ_at) {
    std::cout << "  the histories differ, so there may be double sales that these stores do not show\n";
  } else if (report.chain->last_outdated_slot().value > 0) {
    std::cout << "  this program cannot execute the first slots of this group, so the sales are not recomputed\n";
  } else if (!report.sales_are_known) {
    std::cout << "  no store here has the whole history of this group, so the sales are not recomputed\n";
  } else if (report.double_sold.empty()) {
    const bool is_a_part = report.from.value > 1 || report.to.value < report.slots;
    std::cout << "  no suite was sold twice"
              << (!report.uncertainties.empty() || report.to < report.from ? " in these stores\n"
                  : is_a_part                                              ? " in these slots\n"
                                                                           : "\n");
  }
  const auto signs = [](const ChainEntry& chain_entry) { return chain_entry.configuration.descriptor().signs; };
  if (std::ranges::any_of(report.chain->entries(), signs)) {
    std::cout << "  " << plural(counts.certificates_checked, "commit certificate") << " checked, "
              << counts.certificates_invalid << " invalid; " << plural(counts.requests_checked, "client signature")
              << " checked, " << counts.requests_forged << " forged\n";
    for (const ChainEntry& chain_entry : report.chain->entries()) {
      if (!signs(chain_entry))
        std::cout << "  configuration " << chain_entry.configuration.number
                  << " signs nothing, so the audit only compares its logs\n";
    }
  } else {
    std::cout << "  nothing here is signed, so the audit can compare the logs, but cannot identify a liar\n";
  }
  for (const std::string& line : report.former_damage) {
    std::cout << "  a former store is damaged, and may have held slots that contradict the others: " << printable(line)
              << "\n";
  }
  for (const SequenceNumber n : report.checkpoints_in_conflict) {
    std::cout << "  a quorum certified another state at checkpoint " << n.value << "\n";
  }
  if (report.states_differ_at) {
    std::cout << "  state digests DIFFER at checkpoint " << report.states_differ_at->value << "\n";
  } else if (report.common_checkpoint) {
    std::cout << "  state digests equal at checkpoint " << report.common_checkpoint->value << "\n";
  } else {
    std::cout << "  the stores have no common checkpoint, so their states are not compared\n";
  }
}

// A long list shows only this many entries.
constexpr std::size_t kListed = 20;
void print_rest(std::size_t all, const std::string& what) {
  if (all > kListed) std::cout << "  and " << plural(all - kListed, "more " + what) << "; --json lists all\n";
}

// Explains why the verdict begins after a reconfiguration.
void print_not_covered(const audit::Report& report) {
  if (const SequenceNumber last = report.chain->last_outdated_slot(); last.value > 0) {
    std::cout << "  not covered: slots 1 to " << last.value << ", because they ran under a protocol version below "
              << kOldestProtocolVersion << "; Breakwater 2.1.0 audits them\n";
  }
  for (const audit::CoverageGap& u : report.coverage_gaps) {
    std::cout << "  not covered: slots 1 to " << u.to.value << ", because the store that replica " << u.replica.value
              << " used in configuration " << u.configuration << " " << name_of(u.why) << "; if "
              << (u.why == audit::CoverageGap::Why::missing ? "it still" : "a whole copy")
              << " exists, bring it here as replica-" << u.replica.value << "/store.former\n";
  }
  for (const audit::FaultBoundExceeded& o : report.fault_bound_exceeded) {
    std::cout << "  not covered: slots 1 to " << o.to.value
              << " and the change after them, because more members of configuration " << o.configuration
              << " are convicted than it could tolerate; either those replicas lied, or their old keys leaked\n";
  }
}

// Prints the verdict and what it covers.
void print_verdict(const audit::Report& report) {
  const Configuration& latest = latest_of(report);
  const auto is_here = [&](const auto& member) {
    return !member.second.is_vacant() && !report.missing.contains(member.first);
  };
  const auto stores = std::ranges::count_if(latest.replicas, is_here);
  const std::string from = std::to_string(report.from.value);
  std::string range = plural(report.slots - report.chain->first_state().slot.value, "slot");
  if (report.to < report.from) {
    if (report.verdict == audit::Verdict::safe && report.slots > 0)
      range = fmt::format("slots from {} on (none yet)", from);
  } else if (!report.violated() && (report.from.value > 1 || report.to.value < report.slots)) {
    range = fmt::format("slots {} to {}", from, report.to.value);
  }
  const std::string slots = fmt::format("{} in {} of a {} group", range, plural(stores, "store"), latest.engine);
  const std::string survives = latest.descriptor().survives(latest.quorums());
  switch (report.verdict) {
    case audit::Verdict::safe: std::cout << "safe: " << slots << "; " << survives << "\n"; break;
    case audit::Verdict::violated: std::cout << "VIOLATED: " << slots << "; " << survives << "\n"; break;
    case audit::Verdict::indeterminate: std::cout << "CANNOT TELL: no contradiction in " << slots << ", but\n"; break;
  }
  for (const std::string& reason : report.uncertainties) std::cout << "  " << printable(reason) << "\n";
  if (!report.violated()) print_not_covered(report);
  for (const audit::LaggingStore& store : report.lagging_stores) {
    std::cout << "  the store of replica " << store.replica.value << " ends at slot " << store.end.value;
    if (store.is_old_copy()) {
      std::cout << ", but it voted on slot " << store.voted.value
                << ": it is an old copy, and no replica may start on it\n";
    } else {
      std::cout << ": any later decisions of that replica are not known\n";
    }
  }
  for (const Reconfiguration& reconfiguration : report.chain->reconfigurations()) {
    std::cout << "  configuration " << reconfiguration.next.number << " (" << reconfiguration.next.engine
              << ") decides from slot " << reconfiguration.slot.value + 1 << "\n";
  }
}

void print_accused(const audit::Report& report, const std::vector<EvidenceFile>& files, const ClusterDir& cluster) {
  for (const ReplicaId id : report.accused) std::cout << "  convicted: replica " << id.value << "\n";
  for (const auto& [id, number] : accused_before(report)) {
    std::cout << "  convicted in configuration " << number << ": replica " << id.value
              << (report.chain->is_cleared_after(number, id) ? ", which has been replaced, removed or pardoned since\n"
                                                             : "\n");
  }
  for (const ReplicaId id : report.liars) {
    if (!report.accused.contains(id)) std::cout << "  counts as a liar: replica " << id.value << "\n";
  }
  if (files.empty() || files.front().file.empty()) return;
  std::set<std::pair<ReplicaId, std::string_view>> shown;  // a liar may tell the same kind of lie in every slot
  for (const EvidenceFile& file : files) {
    if (shown.emplace(file.evidence.accused(), file.evidence.kind).second)
      std::cout << "    " << file.file.string() << "\n";
  }
  if (shown.size() < files.size())
    std::cout << "    and " << plural(files.size() - shown.size(), "more file")
              << " of these kinds; --json lists all\n";
  std::cout << "  check the files with public keys alone: breakwater evidence verify FILES --roster "
            << shell_word(cluster.cluster_file().string()) << "\n";
}

void print_report(const audit::Report& report, const std::vector<EvidenceFile>& files, const ClusterDir& cluster) {
  print_verdict(report);
  for (const audit::Conflict& c : report.conflicts | std::views::take(kListed)) {
    std::cout << "  slot " << c.sequence.value << " was decided in " << c.replicas.size() << " ways\n";
  }
  print_rest(report.conflicts.size(), "slot");
  for (const audit::DoubleSale& sale : report.double_sold | std::views::take(kListed)) {
    std::cout << "  voyage " << sale.suite.voyage << ", suite " << sale.suite.suite << " was sold to bookings "
              << fmt::format("{}", fmt::join(sale.bookings, ", "));
    if (!report.chain->reconfigurations().empty()) std::cout << ", last in slot " << sale.sequence.value;
    std::cout << "\n";
  }
  print_rest(report.double_sold.size(), "suite");
  for (const audit::CallViolation& v : report.call_violations | std::views::take(kListed)) {
    std::cout << "  slot " << v.sequence.value << ", client " << v.client.value << ": " << v.what << "\n";
  }
  print_rest(report.call_violations.size(), "call");
  print_checks(report);
  for (const audit::Damage& d : report.damage)
    std::cout << "  replica " << d.replica.value << ": " << printable(d.what) << "\n";
  for (const ReplicaId id : report.missing) std::cout << "  replica " << id.value << " has no store here\n";
  if (!report.missing.empty())
    std::cout << "  to fetch a store, run this on its host: breakwater store copy --id N stores\n";
  print_accountability(report);
  print_accused(report, files, cluster);
}

int audit_cluster(const GlobalOptions& options) {
  continue_in_child_process();
  const ClusterDir cluster = open_cluster(options.cluster());
  std::optional<ProgressLine> line;
  const auto progress = [&](ReplicaId id, audit::Progress now) {
    if (now.slots_read == 1) line.emplace("slots", 1 + now.slots_left);
    if (now.slots_read % 64 == 0) line->show(now.slots_read, fmt::format("in the store of replica {}", id.value));
  };
  audit::Report report = audit_stores(cluster, progress, options.program);
  audit::add_known_liars(report, marked_liars(cluster, latest_of(report)));
  line.reset();
  std::vector<EvidenceFile> evidence;
  try {
    evidence = write_evidence(cluster, report);
  } catch (const std::runtime_error& error) {  // the verdict is still valid
    std::cerr << "breakwater: the evidence is not written to files: " << error.what() << "\n";
    for (const EvidenceSummary& e : report.evidence) evidence.push_back({e, {}});
  }
  if (options.json) print_json(report_json(report, evidence));
  else print_report(report, evidence, cluster);
  return exit_code_of(report.verdict);
}

}  // namespace

void add_audit_command(Subcommand app, const GlobalOptions& options) {
  Subcommand command =
      app.add_subcommand("audit", "check all stores in the cluster directory: do they agree, and did a replica lie?");
  command.runs([&options] { return audit_cluster(options); });
}

}  // namespace breakwater::cli
