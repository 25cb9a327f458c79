#include "cli/lab/output/scenario_output.hpp"

#include <fmt/ranges.h>

#include <algorithm>
#include <cctype>

#include "admin/progress.hpp"
#include "admin/stores/cluster_audit.hpp"
#include "admin/stores/proof_file.hpp"
#include "charts/figure.hpp"
#include "core/text/named_replicas.hpp"
#include "core/text/printable.hpp"
#include "lab/adversary/client_names.hpp"
#include "lab/live/live_testbed.hpp"
#include "lab/pages/record_json.hpp"
#include "lab/scenario/file.hpp"
#include "node/events/event.hpp"
#include "node/monitoring/injected_faults.hpp"
#include "sdk/config/shell_path.hpp"
#include "sdk/config/suggested_commands.hpp"
#include "sdk/config/user_error.hpp"

namespace breakwater::cli {

namespace {

constexpr std::size_t kListedFindings = 3;

// A replica that crashes early leaves the stores without a slot in common. That hides nothing, if the audit has
// recomputed all slots and has no other doubt.
bool has_checked_all(const audit::Report& report) {
  if (report.uncertainties.empty()) return true;
  const auto covers_all = [&](const audit::RecomputedSlots& run) {
    return run.covers({}, SequenceNumber(report.slots));
  };
  return report.uncertainties.size() == 1 && report.to < report.from && report.missing.empty() &&
         report.damage.empty() && std::ranges::any_of(report.recomputed, covers_all);
}

void add_indented(Lines& text, std::string more) {
  while (more.ends_with('\n')) more.pop_back();
  for (std::size_t at = 0; (at = more.find('\n', at)) != std::string::npos; at += 3) more.insert(at + 1, "  ");
  text.add("  {}", more);
}

bool sends_hostile_frames(const scenario::Step& step) {
  return step.as<fault::HostileFrames>() != nullptr || step.as<fault::Flood>() != nullptr;
}

void add_rules_and_steps(CommandResult& result, const scenario::Scenario& scenario, const scenario::Verdict& verdict) {
  Json& json = result.json;
  Lines& text = result.text;
  for (std::size_t i = 0; i < scenario.rules.size(); ++i) {
    const std::uint64_t fired = verdict.fired[i];
    const std::string rule = scenario::describe(scenario.rules[i], scenario.options.engine);
    json["rules"].push_back({{"fired", fired}, {"rule", rule}});
    text.add("  rule {}: {} ({})", i + 1, rule, fired == 0 ? "never fired" : "fired " + plural(fired, "time"));
  }

  const std::ptrdiff_t books = std::ranges::count_if(scenario.steps, scenario::is_book);
  const bool lists_books = books <= scenario::kListedBooks;
  json["steps"] = scenario::steps_json(scenario, verdict);
  for (const Json& step : json["steps"]) {
    const std::size_t index = step.at("number").get<std::size_t>() - 1;
    const scenario::Step& written = scenario.steps[index];
    if (step.value("time", 1) > 1 || (!lists_books && scenario::is_book(written))) continue;
    const std::string outcome = step.at("done") == false ? "not reached" : step.value("answer", "");
    text.add("  step {}: {}{}", index + 1,
             written.repetition.every_ms > 0 ? scenario::describe_step(scenario, index) : text_of(step.at("step")),
             outcome.empty() ? "" : " (" + outcome + ")");
  }
  if (!lists_books) text.add("  {} more steps send commands", books);
  constexpr std::size_t kListedLines = 40;
  json["printed"] = scenario::printed_json(verdict.timeline);
  list_first(text, verdict.timeline.script_lines, kListedLines, "line", [](const adversary::ScriptLine& line) {
    return fmt::format("at {} ms, replica {} {}: {}", line.at_ms, line.replica.value,
                       line.is_error ? "ends its script" : "prints", line.text);
  });
  if (std::ranges::any_of(scenario.steps, sends_hostile_frames))
    text.add("  the liars sent {}", plural(verdict.hostile_frames, "hostile frame"));
  for (const auto& [id, lies] : verdict.lies) text.add("  replica {} {}", id.value, lies_in_words(lies));
  if (verdict.stalled_at) text.add("  the load got no further than slot {}", verdict.stalled_at->value);
}

void add_audit_findings(Lines& text, const audit::Report& report) {
  list_first(text, report.conflicts, kListedFindings, "slot", [](const audit::Conflict& conflict) {
    std::vector<std::string> sides;
    sides.reserve(conflict.replicas.size());
    for (const auto& [digest, holders] : conflict.replicas)
      sides.push_back(fmt::format("{} at {}", to_hex(digest.view()).substr(0, 6), named_replicas(holders)));
    return fmt::format("slot {} was decided in {} ways: {}", conflict.sequence.value, sides.size(),
                       fmt::join(sides, "; "));
  });
  list_first(text, report.double_sold, kListedFindings, "suite", [](const audit::DoubleSale& sale) {
    return fmt::format("suite {} of voyage {} was sold to {}", sale.suite.suite, sale.suite.voyage,
                       fmt::join(sale.bookings, " and to "));
  });
  if (report.states_differ_at) text.add("  the states differ after slot {}", report.states_differ_at->value);
  if (!report.call_violations.empty()) add_indented(text, report.call_violations.begin()->what);
}

std::string what_the_audit_excludes(const audit::Report& report) {
  const std::string what =
      report.knows_service ? "no slot decided twice, and no suite sold twice" : "no slot decided twice";
  return report.from.value > 1 ? fmt::format("{}, from slot {} on", what, report.from.value) : what;
}

void add_safety(Lines& text, const scenario::Verdict& verdict) {
  const std::vector<std::string> unchecked = describe_each(verdict.audit.uncertainties);
  if (!verdict.safe) text.add("NOT SAFE{}", verdict.audit.violated() ? ": the audit finds a violation" : "");
  else if (unchecked.empty()) text.add("safe: the audit finds {}", what_the_audit_excludes(verdict.audit));
  else text.add("safe as far as the audit could check: {}", fmt::join(unchecked, "; "));
  add_audit_findings(text, verdict.audit);

  const auto name = [&](const scenario::ToldTwice::Buyer& buyer) {
    return fmt::format("{} at {}", buyer.booking, adversary::name_of_client(verdict.commands[buyer.command].client));
  };
  list_first(text, verdict.told_twice, kListedFindings, "suite", [&](const scenario::ToldTwice& twice) {
    return fmt::format("two buyers were told \"accepted\" for suite {} of voyage {}: {}, and {}", twice.suite.suite,
                       twice.suite.voyage, name(twice.buyers[0]), name(twice.buyers[1]));
  });
  if (const auto& violation = verdict.violation; violation && violation->is_unsafe)
    add_indented(text, fmt::format("{}: {}", violation->property, violation->detail));
}

std::string run_time_in_words(std::uint64_t ms) {
  return ms < 1000 ? fmt::format("{} ms", ms) : fmt::format("{:.1f} s", static_cast<double>(ms) / 1000);
}

void add_liveness(Lines& text, const scenario::Scenario& scenario, const scenario::Verdict& verdict) {
  const std::string reached = fmt::format("slot {} in {} {}", verdict.executed.value,
                                          scenario.options.descriptor().view_word, verdict.view.value);
  if (verdict.live) {
    text.add("live{}: every command was answered, and the group reached {}", verdict.stalled() ? " afterwards" : "",
             reached);
  } else if (verdict.ended_at_violation()) {
    text.add("liveness was not judged: the run ended after the violation, at {}", reached);
  } else {
    text.add("NOT LIVE: the group got no further than {}", reached);
    add_indented(text, verdict.not_live.reason);
  }
}

// `figures` is from scenario::figures_json().
void add_figures(Lines& text, const Json& figures) {
  constexpr std::size_t kListedSteps = 20;
  const auto time = [&](const char* path) {
    return run_time_in_words(charts::field_at(figures, path).get<std::uint64_t>());
  };
  const auto add_latency = [&](const std::string& calls, const Json& latency) {
    const auto ms = [&](const char* field) { return charts::figure(charts::number_at(latency, field)); };
    text.add("  {}: the median latency was {} ms, and p99 {} ms", printable(calls), ms("p50"), ms("p99"));
  };
  text.add("time: the run took {}; the median latency was {}, and the longest {}", time("duration_ms"),
           time("latency_ms/p50"), time("latency_ms/max"));
  if (figures.at("unanswered_calls") > 0)
    text.add("  for a command without an answer, the latency is its wait until the end of the run");
  if (figures.at("availability").is_number()) {
    text.add("  p99 was {}; the availability was {} %, with a limit of {} for each call", time("latency_ms/p99"),
             charts::availability_percent(figures.at("availability")), time("availability_ms"));
  }
  if (!figures.at("read_latency_ms").is_null() && !figures.at("write_latency_ms").is_null()) {
    add_latency("reads", figures.at("read_latency_ms"));
    add_latency("writes", figures.at("write_latency_ms"));
  }
  for (const auto& [region, latency] : figures.at("latency_ms_by_region").items())
    add_latency("clients in " + region, latency);
  std::vector<std::string> winners;
  for (const auto& [client, races] : figures.at("races_won").items()) winners.push_back(client + " " + races.dump());
  if (!winners.empty()) text.add("  races won: {}", fmt::join(winners, ", "));
  list_first(text, figures.at("step_figures").get_ref<const Json::array_t&>(), kListedSteps, "step",
             scenario::step_figures_text);
}

void add_expectation(Lines& text, const scenario::Scenario& scenario, const std::vector<std::string>& differences) {
  const bool expects_nothing = scenario.expect == scenario::Expectation{};
  if (!differences.empty() && scenario.mutant.empty()) text.add("NOT AS EXPECTED");
  else if (!differences.empty()) text.add("UNDER THE MUTANT, the run differs from what the file expects");
  else if (!expects_nothing) text.add("as expected");
  else
    text.add("the file expects nothing of {}; [expect] takes keys such as safe and live, for the file's own engine",
             scenario.options.descriptor().title);
  for (const std::string& difference : differences) add_indented(text, difference);
}

// Returns the verdict as JSON. The lists "rules" and "steps" stay empty, for add_rules_and_steps().
Json verdict_json(const scenario::Verdict& verdict, const std::vector<std::string>& differences) {
  Json conflicts = Json::array(), told_twice = Json::array(), violation;
  for (const audit::Conflict& conflict : verdict.audit.conflicts) {
    Json sides = Json::array();
    for (const auto& [digest, holders] : conflict.replicas) sides.push_back(events::numbers_of(holders));
    conflicts.push_back(
        {{"sequence", conflict.sequence.value}, {"replicas", sides}, {"guilty", events::numbers_of(conflict.guilty)}});
  }
  for (const auto& [suite, buyers] : verdict.told_twice) {
    const std::vector<std::string> bookings = {buyers[0].booking, buyers[1].booking};
    told_twice.push_back({{"voyage", suite.voyage}, {"suite", suite.suite}, {"bookings", bookings}});
  }
  if (verdict.violation) violation = {{"property", verdict.violation->property}, {"detail", verdict.violation->detail}};

  Json json = {{"safe", verdict.safe},
               {"live", verdict.live},
               {"convicted", events::numbers_of(verdict.convicted)},
               {"lies", events::counts_by_id(verdict.lies)},
               {"rules", Json::array()},
               {"as_expected", differences.empty()},
               {"differences", differences},
               {"steps", Json::array()},
               {"hostile_frames", verdict.hostile_frames},
               {"audit", verdict_name(verdict.audit.verdict)},
               {"unchecked", describe_each(verdict.audit.uncertainties)},
               {"conflicts", conflicts},
               {"double_sold", sales_json(verdict.audit.double_sold)},
               {"told_twice", told_twice},
               {"violation", violation},
               {"why_not_live", verdict.live ? Json() : Json(verdict.not_live.reason)},
               {"stalled_at", or_null(verdict.stalled_at)},
               {"executed", verdict.executed.value},
               {"view", verdict.view.value}};
  return json;
}

// Saves the receipts of suites with two buyers, and returns the files' names. Adds to `text` which are missing.
std::vector<std::string> save_receipts(const scenario::Verdict& verdict, const std::filesystem::path& dir,
                                       Lines& text) {
  if (verdict.told_twice.empty()) text.add("no suite had two buyers, so no receipt is saved");
  std::vector<std::string> files;
  std::set<std::size_t> seen;  // one command can buy several suites
  for (const scenario::ToldTwice& twice : verdict.told_twice) {
    for (const scenario::ToldTwice::Buyer& buyer : twice.buyers) {
      if (!seen.insert(buyer.command).second) continue;
      const Bytes& receipt = verdict.commands[buyer.command].receipt;
      if (receipt.empty()) {
        text.add("too few replicas signed the answer for {}, so it has no receipt", buyer.booking);
        continue;
      }
      std::string name = buyer.booking;
      std::ranges::replace_if(name, [](unsigned char c) { return std::isalnum(c) == 0; }, '-');
      if (std::filesystem::exists(dir / (name + ".bwr"))) name += fmt::format(".{}", buyer.command);
      or_throw(write_new_file(files.emplace_back((dir / (name + ".bwr")).string()), receipt, dir));
    }
  }
  return files;
}

}  // namespace

CommandResult verdict_result(const scenario::Scenario& scenario, const scenario::Verdict& verdict) {
  const std::vector<std::string> differences = scenario::differences(scenario, verdict);
  CommandResult result{.json = verdict_json(verdict, differences), .exit_code = differences.empty() ? kDone : kRefused};
  result.json.update(scenario::figures_json(scenario, verdict));
  add_rules_and_steps(result, scenario, verdict);

  Lines& text = result.text;
  text.add("");
  if (!scenario::omissions(scenario, verdict).empty())
    text.add(
        "NO RESULT: a part of the attack never happened, so the lines below do not show that the group survives it");
  if (verdict.stalled()) {
    const scenario::Period longest = std::ranges::max(verdict.timeline.stalls, {}, &scenario::Period::length_ms);
    text.add("STALLED: commands waited, and nothing was decided for {}", run_time_in_words(longest.length_ms()));
  }
  add_safety(text, verdict);
  if (verdict.has_other_violation()) {
    text.add("VIOLATED: {}, which is not about safety", verdict.violation->property);
    add_indented(text, verdict.violation->detail);
  }
  add_liveness(text, scenario, verdict);
  add_figures(text, result.json);
  text.add("convicted: {}", named_replicas(verdict.convicted));
  if (!scenario.mutant.empty() && !std::ranges::includes(scenario.byzantine, verdict.convicted))
    text.add("  this mutant is a deliberate bug that checks our tests: it can get a correct replica convicted");

  text.add("");
  add_expectation(text, scenario, differences);
  return result;
}

bool lacks_audit(const scenario::Scenario& scenario, const scenario::Verdict& verdict) {
  return scenario.expect.safe == true && verdict.safe && !has_checked_all(verdict.audit);
}

void write_scenario(const std::filesystem::path& file, const scenario::Scenario& scenario) {
  for (const scenario::Step& step : scenario.steps) {
    if (const auto* const book = std::get_if<scenario::Book>(&step.action); book && printable(book->text) != book->text)
      throw UserError("a scenario file cannot hold commands with control characters; repeat this run with --seed");
  }
  const std::string text = scenario::to_toml(scenario);
  if (const auto back = scenario::parse(text, file.string(), scenario::Target::simulator,
                                        {.own_service = scenario.options.own_service});
      !back)
    throw UserError("a scenario file cannot hold this run: " + back.error());
  write_whole_file(file, text);
}

std::optional<scenario::Shrunk> shrink_with_progress(const scenario::Scenario& scenario, std::size_t max_runs) {
  ProgressLine progress("runs", std::nullopt);
  try {
    return scenario::shrink(scenario, max_runs, [&](const scenario::Shrunk& best) {
      progress.show(best.runs, scenario_size(best.scenario) + " left");
    });
  } catch (const std::system_error& error) {
    throw UserError(fmt::format("{}; raise this user's limits (ulimit -u, ulimit -n)", error.what()));
  }
}

std::string scenario_size(const scenario::Scenario& scenario) {
  return fmt::format("{} and {}", plural(scenario.rules.size(), "rule"), plural(scenario.steps.size(), "step"));
}

void prepare_proofs(const scenario::Scenario& played, const std::filesystem::path& dir) {
  if (played.options.may_change)
    throw UserError("--receipts needs a group that keeps its members; leave it out, or remove 'may_change'");
  if (played.options.descriptor().signs) directory_to_keep(dir, "--receipts");
}

void save_proofs(const scenario::Scenario& played, const scenario::Verdict& verdict, const std::filesystem::path& dir,
                 CommandResult& result) {
  constexpr std::size_t kListedReceipts = 4;
  Lines& text = result.text;
  result.json.update({{"roster", nullptr}, {"receipts", Json::array()}, {"evidence", Json::array()}});
  if (const EngineDescriptor& engine = played.options.descriptor(); !engine.signs)
    return text.add("{} replicas sign nothing, so there are no receipts and no evidence", engine.title);

  const std::string roster = (dir / "cluster.toml").string();
  const ClusterDir cluster{dir, or_throw(parse_cluster_config(verdict.cluster_file, roster))};
  or_throw(save_cluster_config(roster, cluster.config));
  const std::vector<std::string> receipts = save_receipts(verdict, dir, text);
  result.json.update({{"roster", roster}, {"receipts", receipts}});
  if (!receipts.empty()) text.add("check the buyers' receipts, with public keys alone:");
  list_first(text, receipts, kListedReceipts, "file", [&](const std::string& file) {
    return fmt::format("breakwater receipt verify {} --roster {}", shell_path(file), shell_word(roster));
  });

  audit::Report report = verdict.audit;
  report.chain = cluster.config.chain();
  const std::vector<EvidenceFile> evidence = write_evidence(cluster, report);
  for (const EvidenceFile& file : evidence) result.json["evidence"].push_back(file.file.string());
  if (evidence.empty()) return;
  text.add("check who lied:\n  breakwater evidence verify {}/*.bwe --roster {}",
           shell_path(evidence.front().file.parent_path().string()), shell_word(roster));
}

}  // namespace breakwater::cli
