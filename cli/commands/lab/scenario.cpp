// scenario: plays an attack in the simulator or on real processes, searches for one, and shrinks one.
#include <fmt/format.h>

#include <cstring>
#include <fstream>
#include <iostream>
#include <thread>

#include "admin/process/live_group.hpp"
#include "admin/progress.hpp"
#include "cli/commands/commands.hpp"
#include "cli/output/scenario_output.hpp"
#include "cli/output/scenario_proofs.hpp"
#include "cli/output/whole_file.hpp"
#include "cli/scenario_files.hpp"
#include "cli/simulator_options.hpp"
#include "core/text/named_replicas.hpp"
#include "core/text/plural.hpp"
#include "lab/live/live_testbed.hpp"
#include "lab/pages/report.hpp"
#include "lab/pages/sim_tracer.hpp"
#include "lab/scenario/lesson.hpp"
#include "lab/scenario/mutants.hpp"
#include "lab/scenario/search.hpp"
#include "lab/scenario/shipped.hpp"
#include "lab/scenario/simulate.hpp"
#include "lab/sim/workers.hpp"
#include "store/files/durable_tree.hpp"

namespace breakwater::cli {

namespace {

struct ScenarioArguments {
  std::string file, report, steps, keep, out, mutant, seeds;
  std::optional<std::uint64_t> seed;
  std::string receipts;
  bool live = false;

  scenario::Target target() const { return live ? scenario::Target::live : scenario::Target::simulator; }
};

int list_shipped(const GlobalOptions& options) {
  Json attacks = Json::array(), lessons = Json::array();
  std::string attack_lines, lesson_lines;
  for (const scenario::ShippedFile& file : scenario::shipped_files()) {
    const std::optional<scenario::Scenario> parsed = file.parsed();
    if (!parsed) continue;
    const std::string engine(parsed->options.engine);
    (file.is_lesson ? lesson_lines : attack_lines) +=
        fmt::format("  {:<24} {}  {}\n", file.name, engine, parsed->title);
    if (file.is_lesson) lessons.push_back(file.name);
    else
      attacks.push_back(
          {{"name", file.name}, {"engine", engine}, {"title", parsed->title}, {"source", parsed->source}});
  }

  if (options.json) print_json({{"scenarios", attacks}, {"lessons", lessons}});
  else
    std::cout << "lessons, in the order of the course; 'breakwater lab' teaches them:\n"
              << lesson_lines << "\nattacks:\n"
              << attack_lines
              << "\nplay one: breakwater scenario run NAME --report attack.html\n"
                 "to edit one, copy it from lab/scenario/attacks/ in the sources, or from\n"
                 "share/doc/breakwater/attacks/ in the unpacked archive or under /usr\n";
  return kDone;
}

int list_mutants(const GlobalOptions& options) {
  Json rows = Json::array();
  std::string rules, bugs;
  for (const auto& [name, summary, is_protocol_rule] : scenario::mutants()) {
    rows.push_back({{"name", name}, {"summary", summary}, {"is_protocol_rule", is_protocol_rule}});
    (is_protocol_rule ? rules : bugs) += fmt::format("  {:<28} {}\n", name, summary);
  }
  if (options.json) print_json({{"mutants", rows}});
  else
    std::cout << "Bugs that only test our tests; see an oracle catch one with 'breakwater sim --mutant NAME':\n"
              << bugs << "\nRules of the protocol, removed for replicas, clients, evidence and the audit alike:\n"
              << rules << "\nattack one: breakwater scenario search --mutant NAME --save found.toml\n";
  return kDone;
}

scenario::Scenario parse_scenario(const std::string& text, const ScenarioArguments& a) {
  scenario::Scenario parsed = or_throw(scenario::parse(text, a.file, a.target()));
  parsed.options.seed = a.seed.value_or(parsed.options.seed);
  parsed.mutant = choose_mutant(a.mutant, parsed.mutant);
  const EngineDescriptor* const mutated = scenario::engine_of_mutant(parsed.mutant);
  if (mutated != nullptr && mutated->name != parsed.options.engine && !parsed.options.may_change)
    std::cerr << fmt::format("breakwater: warning: this mutant changes only {}, and the scenario runs {}\n",
                             mutated->title, parsed.options.descriptor().title);
  return parsed;
}

void print_scenario_heading(const scenario::Scenario& played, const ScenarioArguments& a) {
  const sim::ClusterOptions& o = played.options;
  std::cout << (played.title.empty() ? a.file : played.title) << "\n";
  if (!played.source.empty()) std::cout << "  source: " << played.source << "\n";
  std::cout << fmt::format("  {} {}; Byzantine: {}\n",
                           plural(o.replicas, fmt::format("{} replica", o.descriptor().title)),
                           a.live ? "as real processes" : fmt::format("in the simulator, seed {}", o.seed),
                           named_replicas(played.byzantine));
  if (!played.mutant.empty()) std::cout << "  mutant: " << played.mutant << "\n";
  if (!a.live) {
    for (const std::string& line : scenario::describe_options(played)) std::cout << "  " << line << "\n";
  }
  std::cout.flush();
}

scenario::RecordedRun play_once(const scenario::Scenario& played, const ScenarioArguments& a, Json& more) {
  if (a.live) {
    scenario::switch_mutant(played.mutant);           // for the clients and the audit
    ::setenv("BW_MUTANT", played.mutant.c_str(), 1);  // for the replicas
    scenario::RecordedRun run =
        scenario::play_live(played, {a.keep, !a.report.empty(), a.steps, !a.receipts.empty()},
                            [](const std::string& line) { std::cerr << "  ... " << line << "\n"; });
    sync_tree(a.keep);
    sync_tree(a.steps);
    return run;
  }
  scenario::RecordedSimulation simulation =
      scenario::record_simulation(played, {!a.report.empty(), a.steps, !a.receipts.empty()});
  sync_tree(a.steps);
  more["seed"] = played.options.seed;
  more["trace_hash"] = fmt::format("{:016x}", simulation.trace_hash);
  return std::move(simulation.run);
}

// Under a mutant, and for a lesson, the report also shows the same moves against the whole protocol.
void write_report(const scenario::Scenario& played, const scenario::RecordedRun& run, ScenarioArguments a) {
  std::vector<scenario::RecordedRun> runs{run};
  if (const auto control = scenario::control_of(played); control && (played.lesson || !played.mutant.empty())) {
    if (a.live) std::cerr << "  ... for the report, the attack is played again against the whole protocol\n";
    a.keep = a.steps = "";
    Json unused;
    runs.push_back(play_once(*control, a, unused));
  }
  write_whole_file(a.report, scenario::html_report(runs));
}

// A wrong path must not cost a whole run. This check leaves the file as it is.
void check_writable(const std::string& file) {
  std::error_code ignored;
  const bool is_new = !std::filesystem::exists(std::filesystem::symlink_status(file, ignored));
  if (!std::ofstream(file, std::ios::app))
    throw UserError(fmt::format("cannot write {}: {}; check that path", file, std::strerror(errno)));
  if (is_new) std::filesystem::remove(file, ignored);
}

void check_outputs(const ScenarioArguments& a) {
  const auto is_scenario = [&](const std::filesystem::path& file) {
    std::error_code missing;
    return std::filesystem::equivalent(a.file, file, missing) ||
           file.lexically_normal() == std::filesystem::path(a.file).lexically_normal();
  };
  if (is_scenario(a.report))
    throw UserError("--report would overwrite the scenario; name another file, such as report.html");
  if (is_scenario(a.steps))
    throw UserError("--steps would overwrite the scenario; name another file, such as steps.jsonl");
  if (is_named_as_picture(a.report))
    throw UserError(
        "--report writes an HTML page; name a file such as report.html, open it, and press \"Save as SVG\"");
  if (!a.report.empty()) check_writable(a.report);
}

int run_with_seeds(const GlobalOptions& options, const ScenarioArguments& a, scenario::Scenario played) {
  constexpr std::size_t kListedSeeds = 10;
  const auto [first, last] = parse_seeds(a.seeds);
  const auto play_seed = [&](std::uint64_t seed) {
    played.options.seed = seed;
    const scenario::Verdict verdict = scenario::simulate(played).verdict;
    const std::vector<std::string> differences = scenario::differences(played, verdict);
    sim::RunResult outcome;
    outcome.faults = {{"safe", verdict.safe},
                      {"live", verdict.live},
                      {"unjudged", verdict.ended_at_violation()}};  // the workers add these counts up
    if (!differences.empty()) outcome.violation = {"", differences.front()};
    return outcome;
  };
  std::optional<ProgressLine> progress(std::in_place, "seeds", last - first + 1);
  auto totals = sim::run_seeds(first, last, play_seed, std::max(1u, std::thread::hardware_concurrency()), false,
                               [&](const sim::Totals& now) { progress->show(now.seeds); });
  progress.reset();
  if (!totals) throw UserError(totals.error());
  Json failures = Json::array();
  for (const sim::FailedSeed& failed : totals->failures) {
    failures.push_back({{"seed", failed.seed}, {"difference", failed.detail}});
    if (!options.json && failures.size() <= kListedSeeds)
      std::cout << "seed " << failed.seed << ": " << failed.detail << "\n";
  }
  const std::uint64_t seeds = totals->seeds, safe = totals->faults["safe"], live = totals->faults["live"];
  if (options.json) {
    print_json({{"seeds", seeds},
                {"safe_seeds", safe},
                {"live_seeds", live},
                {"as_expected", failures.empty()},
                {"failures", failures}});
  } else {
    std::cout << fmt::format("{}: {} safe, {} live, {} as expected\n", plural(seeds, "seed"), safe, live,
                             seeds - failures.size());
    if (const std::uint64_t unjudged = totals->faults["unjudged"])
      std::cout << "after a violation, liveness was not judged for " << plural(unjudged, "seed") << "\n";
    if (!failures.empty())
      std::cout << "to see one run, give --seed " << totals->failures[0].seed << " instead of --seeds\n";
  }
  return failures.empty() ? kDone : kRefused;
}

// Plays the scenario, writes its report, and prints its verdict. `more` has further fields for --json.
int show_scenario(const GlobalOptions& options, const ScenarioArguments& a, const scenario::Scenario& played,
                  Json more) {
  if (!options.json) print_scenario_heading(played, a);
  const scenario::RecordedRun run = play_once(played, a, more);
  if (!a.report.empty()) write_report(played, run, a);
  std::optional<ScenarioProofs> proofs;
  if (!a.receipts.empty()) proofs.emplace(played, run.verdict, a.receipts);
  if (options.json) {
    Json json = verdict_json(played, run.verdict);
    if (proofs) json.update(proofs->json());
    json["mutant"] = or_null(played.mutant);
    json.update(more);
    print_json(json);
  } else {
    print_scenario_verdict(played, run.verdict);
    if (proofs) proofs->print();
    if (!a.report.empty()) std::cout << "the report is in " << a.report << "; open it in a browser\n";
    if (!a.keep.empty() && played.mutant.empty())
      std::cout << "the stopped cluster stays: breakwater audit --dir " << a.keep << "\n";
    else if (!a.keep.empty())
      std::cout << "the stopped cluster stays in " << a.keep
                << "; other commands do not know its mutant, and may misjudge its stores\n";
  }
  return scenario::differences(played, run.verdict).empty() ? kDone : kRefused;
}

int run_scenario(const GlobalOptions& options, const ScenarioArguments& a) {
  if (a.live && a.seed) throw UserError("--seed is for the simulator; leave out --seed or --live");
  if (!a.live && !a.keep.empty()) throw UserError("--keep keeps the directory of real processes; add --live");
  if (!a.seeds.empty() && (a.live || a.seed || !a.report.empty() || !a.steps.empty() || !a.receipts.empty()))
    throw UserError("--seeds plays many simulated runs; leave out --live, --seed, --report, --steps and --receipts");
  scenario::Scenario played = parse_scenario(read_file_or_shipped(a.file), a);
  if (!a.seeds.empty()) return run_with_seeds(options, a, played);
  check_outputs(a);
  if (!a.receipts.empty()) ScenarioProofs::prepare(played, a.receipts);
  if (!a.live && !played.mutant.empty() && scenario::aborts(played)) {
    played.options.always_checks_properties = true;  // an oracle may object before the assertion fails
    if (scenario::aborts(played)) {
      const std::string difference = "a replica fails an assertion under this mutant, so the run has no verdict";
      if (options.json) print_json({{"mutant", played.mutant}, {"as_expected", false}, {"differences", {difference}}});
      std::cerr << "breakwater: " << difference << "\n";
      return kRefused;
    }
  }
  return show_scenario(options, a, played, Json::object());
}

scenario::Search search_with_progress(const std::string& mutant, std::uint64_t seed,
                                      std::chrono::milliseconds timeout) {
  const auto deadline = std::chrono::steady_clock::now() + timeout;
  const EngineDescriptor* const mutated = scenario::engine_of_mutant(mutant);
  const std::string_view engine = mutated != nullptr ? mutated->name : default_engine().name;
  ProgressLine progress("candidates", std::nullopt);
  return or_throw(scenario::search(engine, mutant, seed, [&](const scenario::Search& now) {
    progress.show(now.candidates, now.harm == scenario::Harm::none ? "" : "one does harm, and another may do more");
    return std::chrono::steady_clock::now() < deadline;
  }));
}

// Never replaces an earlier copy with other content. Returns the name of the copy.
std::string keep_original(const std::string& file, const std::string& text) {
  std::string copy = file + ".orig";
  for (int number = 2; std::filesystem::exists(copy) && read_scenario_text(copy) != text; ++number)
    copy = fmt::format("{}.orig{}", file, number);
  write_whole_file(copy, text);
  return copy;
}

int search_attack(const GlobalOptions& options, const ScenarioArguments& a) {
  constexpr std::size_t kShrinkRuns = 300;
  check_outputs(a);
  check_writable(a.file);
  const std::string mutant = choose_mutant(a.mutant);
  const scenario::Search found = search_with_progress(mutant, a.seed.value_or(1), options.timeout_or(60));
  Json json = {
      {"found", found.harm != scenario::Harm::none}, {"candidates", found.candidates}, {"aborted", found.aborted}};
  if (found.harm == scenario::Harm::none) {
    if (options.json) print_json(json);
    if (found.aborted > 0)
      std::cerr << "breakwater: " << plural(found.aborted, "run") << " ended in a failed assertion\n";
    std::cerr << "breakwater: the search found no attack among " << found.candidates
              << " candidates; try a longer --timeout, or 'sim --mutant'\n";
    return kRefused;
  }
  scenario::Scenario attack = shrink_with_progress(found.attack, kShrinkRuns).value().scenario;
  attack.title = attack.mutant.empty() ? "An attack on the unchanged protocol" : "An attack on the mutant " + mutant;
  attack.source = fmt::format("the command 'scenario search --mutant {} --seed {}'", a.mutant, a.seed.value_or(1));
  const std::string earlier = std::filesystem::is_regular_file(a.file) ? read_scenario_text(a.file) : "";
  if (!earlier.empty() && earlier != scenario::to_toml(attack))
    std::cerr << fmt::format("breakwater: the earlier {} is kept as {}\n", a.file, keep_original(a.file, earlier));
  write_scenario(a.file, attack);
  json["file"] = a.file;
  show_scenario(options, a, attack, json);
  if (attack.mutant.empty()) std::cerr << "breakwater: this attack needs no mutant; please report it as a bug\n";
  if (options.json) return kDone;
  std::cout << fmt::format("\nthe search has succeeded: it tried {} candidates, and saved this attack in {}\n",
                           found.candidates, a.file);
  if (!attack.mutant.empty())
    std::cout << "see the protocol survive it: breakwater scenario run " << a.file << " --mutant none\n";
  return kDone;
}

int shrink_scenario(const GlobalOptions& options, const ScenarioArguments& a) {
  constexpr std::size_t kMaxRuns = 3000;
  const std::string text = read_scenario_text(a.file);
  const scenario::Scenario original = parse_scenario(text, a);
  const std::optional<scenario::Shrunk> shrunk = shrink_with_progress(original, kMaxRuns);
  if (!shrunk) {
    if (options.json) print_json({{"failure", nullptr}});
    std::cerr << "breakwater: " << a.file << " is safe, live and as expected, so there is no failure to shrink\n";
    return kRefused;
  }
  const scenario::Scenario& small = shrunk->scenario;
  const std::string out = a.out.empty() ? a.file : a.out;
  std::error_code missing;
  const bool is_in_place = std::filesystem::equivalent(a.file, out, missing);
  const std::string copy = is_in_place ? keep_original(a.file, text) : a.file;
  write_scenario(out, small);
  if (options.json) {
    print_json({{"failure", shrunk->failure},
                {"file", out},
                {"original", copy},
                {"rules", small.rules.size()},
                {"steps", small.steps.size()},
                {"runs", shrunk->runs},
                {"is_minimal", shrunk->runs < kMaxRuns}});
    return kDone;
  }
  for (const std::string& line : scenario::summary(small)) std::cout << "  " << line << "\n";
  std::cout << fmt::format("{} became {} in {}; it fails as before: {}\n", scenario_size(original),
                           scenario_size(small), plural(shrunk->runs, "run"), shrunk->failure)
            << fmt::format("the result is in {}, and the original in {}\n", out, copy);
  if (shrunk->runs >= kMaxRuns) std::cout << "the search ended at its limit; shrink the result again to go on\n";
  return kDone;
}

}  // namespace

void add_scenario_command(Subcommand app, const GlobalOptions& options) {
  Subcommand command = app.add_subcommand("scenario", "play an attack, search for one, or shrink one");
  command.needs_subcommand();
  const auto a = std::make_shared<ScenarioArguments>();
  command.add_subcommand("list", "name the shipped lessons and attacks").runs([&options] {
    return list_shipped(options);
  });
  Subcommand run = command.add_subcommand("run", "play an attack in the simulator, and say whether all is as expected");
  command.add_subcommand("mutants", "name the rules that --mutant can remove").runs([&options] {
    return list_mutants(options);
  });
  Subcommand search = command.add_subcommand("search", "find an attack on a mutant, within --timeout (default: 60 s)");
  Subcommand shrink = command.add_subcommand("shrink", "rewrite a file that fails, so that it has only what it needs");
  run.add_option("file", a->file, "a scenario file (docs/scenarios.md), or a name of 'scenario list'").required();
  shrink.add_option("file", a->file, "a scenario file (docs/scenarios.md)").required();
  for (const Subcommand& each : {run, shrink}) {
    each.add_option("--seed", a->seed, "the simulator's seed, instead of the file's");
    add_mutant_option(each, a->mutant);
  }
  add_mutant_option(search, a->mutant).required();
  search.add_option("--save", a->file, "write the attack to this file").not_empty("must name a file").required();
  search.add_option("--seed", a->seed, "another number gives other candidates (default: 1)");
  search.runs([&options, a] { return search_attack(options, *a); });
  for (const Subcommand& each : {run, search}) {
    each.add_option("--report", a->report, "write an HTML page with the message diagrams to this file")
        .not_empty("must name a file");
  }
  run.add_option("--seeds", a->seeds, "A..B: play it with each of these seeds").not_empty("must be a range A..B");
  run.add_flag("--live", a->live, "play it on real processes instead");
  run.add_option("--steps", a->steps,
                 "write the steps of the correct replicas to this file, for scripts/dev/check-steps")
      .not_empty("must name a file");
  run.add_option("--receipts", a->receipts,
                 "save the receipts of suites with two buyers, and the evidence, in this new directory")
      .not_empty("must name a directory");
  run.add_option("--keep", a->keep, "with --live: keep the cluster in this new directory")
      .not_empty("must name a directory");
  run.runs([&options, a] {
    try {
      return run_scenario(options, *a);
    } catch (const ExperimentFailed& failure) {
      std::cerr << "breakwater: " << failure.what() << "\n";
      return static_cast<int>(kUnknown);
    }
  });
  shrink.add_option("--save", a->out, "write the result here; otherwise it replaces FILE, which is kept as FILE.orig")
      .not_empty("must name a file");
  shrink.runs([&options, a] { return shrink_scenario(options, *a); });
}

}  // namespace breakwater::cli
