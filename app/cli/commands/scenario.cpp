// scenario: plays a scenario file in the simulator or on real processes, and shrinks one that fails.
#include <fmt/format.h>

#include <cstring>
#include <fstream>
#include <iostream>

#include "app/admin/process/live_group.hpp"
#include "app/cli/commands/commands.hpp"
#include "app/cli/output/scenario_output.hpp"
#include "app/cli/output/whole_file.hpp"
#include "app/scenario/live_testbed.hpp"
#include "app/scenario/report.hpp"
#include "app/scenario/sim_tracer.hpp"
#include "app/scenario/steps.hpp"
#include "core/named_replicas.hpp"
#include "core/plural.hpp"
#include "faults/scenario/simulate.hpp"

namespace breakwater::cli {

namespace {

struct ScenarioArguments {
  std::string file, report, steps, keep, out;
  std::optional<std::uint64_t> seed;
  bool live = false;

  scenario::Target target() const { return live ? scenario::Target::live : scenario::Target::simulator; }
};

std::string read_scenario_text(const std::string& file) {
  constexpr std::size_t kMaxBytes = std::size_t{16} << 20;
  std::ifstream in(file, std::ios::binary);
  std::string text(kMaxBytes + 1, '\0');
  in.read(text.data(), std::ssize(text));
  if (in) throw UserError(fmt::format("{} is larger than 16 MiB; name a scenario file", file));
  if (!in.eof()) throw UserError(fmt::format("cannot read {}: {}; name a scenario file", file, std::strerror(errno)));
  return text.substr(0, static_cast<std::size_t>(in.gcount()));
}

scenario::Scenario parse_scenario(const std::string& text, const ScenarioArguments& a) {
  auto parsed = scenario::parse(text, a.file, a.target());
  if (!parsed) throw UserError(parsed.error());
  parsed->options.seed = a.seed.value_or(parsed->options.seed);
  return std::move(*parsed);
}

void print_scenario_heading(const scenario::Scenario& played, const ScenarioArguments& a) {
  const sim::ClusterOptions& o = played.options;
  std::cout << (played.title.empty() ? a.file : played.title) << "\n";
  if (!played.source.empty()) std::cout << "  source: " << played.source << "\n";
  std::cout << fmt::format("  {} {}; Byzantine: {}\n",
                           plural(o.replicas, o.engine == sim::Engines::raft ? "Raft replica" : "PBFT replica"),
                           a.live ? "as real processes" : fmt::format("in the simulator, seed {}", o.seed),
                           named_replicas(played.byzantine));
  if (!a.live) {
    for (const std::string& line : scenario::describe_options(played)) std::cout << "  " << line << "\n";
  }
  std::cout.flush();
}

scenario::Verdict play_simulated(const scenario::Scenario& played, const ScenarioArguments& a,
                                 std::vector<events::Event>& events, Json& more) {
  scenario::SimTracer tracer([&](const events::Event& event) { events.push_back(event); });
  const auto prepare = [&](sim::Cluster& world) {
    if (!a.report.empty()) tracer.watch(world);
    if (!a.steps.empty()) scenario::record_steps(world, a.steps);
  };
  scenario::Simulation simulation = scenario::simulate(played, prepare, [&](const std::string& line) {
    if (!a.report.empty()) tracer.note(line);
  });
  more["seed"] = played.options.seed;
  more["trace_hash"] = fmt::format("{:016x}", simulation.outcome.trace_hash);
  return std::move(simulation.verdict);
}

int run_scenario(const GlobalOptions& options, const ScenarioArguments& a) {
  if (a.live && a.seed) throw UserError("--seed is for the simulator; leave out --seed or --live");
  if (!a.live && !a.keep.empty()) throw UserError("--keep keeps the directory of real processes; add --live");
  const scenario::Scenario played = parse_scenario(read_scenario_text(a.file), a);
  const bool has_report = !a.report.empty();
  if (std::error_code missing; std::filesystem::equivalent(a.file, a.report, missing))
    throw UserError("--report would overwrite the scenario; name another file, such as report.html");
  if (std::error_code missing; std::filesystem::equivalent(a.file, a.steps, missing))
    throw UserError("--steps would overwrite the scenario; name another file, such as steps.jsonl");
  if (std::filesystem::path(a.report).extension() == ".svg")
    throw UserError(
        "--report writes an HTML page; name a file such as report.html, open it, and press \"Save as SVG\"");
  if (has_report) write_whole_file(a.report, "");  // a wrong path must not cost a whole run
  if (!options.json) print_scenario_heading(played, a);
  scenario::LiveRun run;
  Json more = Json::object();
  if (a.live) {
    run = scenario::play_live(played, {a.keep, has_report, a.steps},
                              [](const std::string& line) { std::cerr << "  ... " << line << "\n"; });
  } else {
    run.verdict = play_simulated(played, a, run.events, more);
  }
  if (has_report) write_whole_file(a.report, scenario::html_report(played, run.verdict, a.target(), run.events));
  if (options.json) {
    Json json = verdict_json(played, run.verdict);
    json.update(more);
    print_json(json);
  } else {
    print_scenario_verdict(played, run.verdict);
    if (has_report) std::cout << "the message diagrams are in " << a.report << "; open it in a browser\n";
    if (!a.keep.empty()) std::cout << "the stopped cluster stays: breakwater audit --dir " << a.keep << "\n";
  }
  return scenario::differences(played, run.verdict).empty() ? kDone : kRefused;
}

// Never replaces an earlier copy with other content. Returns the name of the copy.
std::string keep_original(const std::string& file, const std::string& text) {
  std::string copy = file + ".orig";
  for (int number = 2; std::filesystem::exists(copy) && read_scenario_text(copy) != text; ++number)
    copy = fmt::format("{}.orig{}", file, number);
  write_whole_file(copy, text);
  return copy;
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
  Subcommand command = app.add_subcommand("scenario", "play an attack that a TOML file describes, or shrink it");
  command.needs_subcommand();
  const auto a = std::make_shared<ScenarioArguments>();
  Subcommand run = command.add_subcommand("run", "play the file in the simulator, and say whether all is as expected");
  Subcommand shrink = command.add_subcommand("shrink", "rewrite a file that fails, so that it has only what it needs");
  for (const Subcommand& each : {run, shrink}) {
    each.add_option("file", a->file, "the scenario (docs/scenarios.md)").required();
    each.add_option("--seed", a->seed, "the simulator's seed, instead of the file's");
  }
  run.add_flag("--live", a->live, "play it on real processes instead");
  run.add_option("--report", a->report, "write an HTML page with the message diagrams to this file")
      .not_empty("must name a file");
  run.add_option("--steps", a->steps, "write the steps of the correct replicas to this file, for scripts/check-steps")
      .not_empty("must name a file");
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
  shrink.add_option("--out", a->out, "write the result here; otherwise it replaces FILE, which is kept as FILE.orig")
      .not_empty("must name a file");
  shrink.runs([&options, a] { return shrink_scenario(options, *a); });
}

}  // namespace breakwater::cli
