// sim: runs the deterministic simulator, with random faults that a seed chooses. For each violation, it prints the seed
// and the command that repeats the run.
#include <fmt/ranges.h>
#include <unistd.h>

#include <chrono>
#include <fstream>

#include "admin/progress.hpp"
#include "cli/commands/commands.hpp"
#include "cli/lab/output/scenario_output.hpp"
#include "cli/lab/simulator_options.hpp"
#include "cli/replica_arguments.hpp"
#include "lab/scenario/draw/draw.hpp"
#include "lab/scenario/mutants.hpp"
#include "lab/scenario/simulate.hpp"
#include "lab/scenario/workers.hpp"
#include "lab/services.hpp"
#include "lab/trace/sim_tracer.hpp"
#include "lab/trace/step_recorder.hpp"
#include "node/events/event.hpp"
#include "node/os/scheduling.hpp"
#include "sdk/config/shell_path.hpp"
#include "sdk/config/suggested_commands.hpp"
#include "store/files/durable_tree.hpp"
#include "store/files/new_files.hpp"

namespace breakwater::cli {

namespace {

std::string profile_names() {
  const auto& names = scenario::kProfileNames;
  return fmt::format("{} or {}", fmt::join(names.begin(), names.end() - 1, ", "), names.back());
}

struct SimArguments {
  std::string engine{default_engine().name}, replicas, seeds = "1..200", profile = "mixed";
  std::uint32_t commands = 100, jobs = 0;
  std::optional<std::uint64_t> seed;
  std::string trace, save, steps, mutant;
  std::vector<std::string> byzantine;
  std::string program;  // this program's name, quoted for a shell
  bool first = false, slowness = false;
};

// Returns --replicas if given, otherwise the smallest group size that survives one fault.
std::string replicas_of(const SimArguments& a) {
  return a.replicas.empty() ? std::to_string(scenario::group_sizes(a.engine).front()) : a.replicas;
}

std::string help_of_replicas() {
  std::string help;
  for (const EngineDescriptor* engine : engines()) {
    const std::vector<std::uint32_t> sizes = scenario::group_sizes(engine->name);
    if (!help.empty()) help += fmt::format("; under {} ", engine->name);
    help += fmt::format("{} (default), {} or mixed", sizes[0], fmt::join(sizes.begin() + 1, sizes.end(), ", "));
  }
  return help;
}

// Applies one value of --byzantine. The caller guarantees that `options` has its engine and its group size.
void add_byzantine(scenario::DrawOptions& options, const std::string& item) {
  const ByzantineReplica byzantine = parse_byzantine(item);
  const std::uint32_t replicas =
      options.replicas == 0 ? scenario::group_sizes(options.engine).front() : options.replicas;
  if (byzantine.id.value >= replicas)
    throw user_error("--byzantine: '{}' is not ID=STRATEGY with an id from 0 to {}", item, replicas - 1);
  const auto strategy = adversary::load_strategy(byzantine.strategy, options.engine);
  if (!strategy) throw UserError("--byzantine: " + strategy.error());
  if (!options.byzantine.emplace(byzantine.id.value, strategy->full_text()).second)
    throw user_error("--byzantine names replica {} twice; give it one strategy", byzantine.id.value);
}

scenario::DrawOptions draw_options(const SimArguments& a, const Program& program) {
  if (!find_engine(a.engine)) throw user_error("--engine {}: choose {}", a.engine, engine_names(""));
  const auto profile = std::ranges::find(scenario::kProfileNames, a.profile);
  if (profile == scenario::kProfileNames.end()) throw user_error("--profile {}: choose {}", a.profile, profile_names());
  scenario::DrawOptions options;
  options.profile = static_cast<scenario::Profile>(profile - scenario::kProfileNames.begin());
  options.commands = a.commands;
  options.own_service = own_service_of(program);
  options.engine = a.engine;

  options.replicas = 0;
  const std::vector<std::uint32_t> sizes = scenario::group_sizes(a.engine);
  for (const std::uint32_t n : sizes) {
    if (replicas_of(a) == std::to_string(n)) options.replicas = n;
  }
  if (options.replicas == 0 && a.replicas != "mixed")
    throw user_error("--replicas {}: choose {} or mixed", a.replicas, fmt::join(sizes, ", "));

  const bool has_schedules = lab_of(a.engine).messages.proposed_batch != nullptr;
  if (options.profile == scenario::Profile::reconfig &&
      (!has_schedules || !a.byzantine.empty() || options.replicas != 4))
    throw UserError(
        "--profile reconfig chooses its own group and Byzantine replica; leave out --engine, --replicas and "
        "--byzantine");
  const bool needs_lies =
      options.profile == scenario::Profile::colluders || options.profile == scenario::Profile::intermittent;
  if (needs_lies && lab_of(a.engine).strategies.empty())
    throw user_error("--profile {} needs strategies, and {} has none; choose another", a.profile, a.engine);
  for (const std::string& item : a.byzantine) add_byzantine(options, item);
  return options;
}

std::string rerun_command(const SimArguments& a, std::uint64_t seed) {
  const std::string engine = a.engine == default_engine().name ? "" : " --engine " + a.engine;
  std::string byzantine_flags;
  for (const std::string& item : a.byzantine) byzantine_flags += " --byzantine " + shell_word(item);
  const std::string mutant = a.mutant.empty() ? "" : " --mutant " + a.mutant;
  return fmt::format("{} sim{}{} --replicas {} --commands {} --profile {}{} --seed {}", a.program, mutant, engine,
                     replicas_of(a), a.commands, a.profile, byzantine_flags, seed);
}

// True if --byzantine or the profile gives the group more liars than it survives.
bool asks_for_too_many_liars(const SimArguments& a) {
  const EngineDescriptor& engine = *find_engine(a.engine);
  if (!engine.signs) return !a.byzantine.empty() || a.profile == "twins";
  return a.replicas != "mixed" &&
         a.byzantine.size() > engine.quorums(static_cast<std::uint32_t>(std::stoul(replicas_of(a)))).f;
}

// If more replicas lie than the group tolerates, they may break agreement. Returns a sentence about that, if it
// happened. Such a seed does not fail, as long as the audit reports the violation and accuses only Byzantine replicas.
std::optional<std::string> expected_violation(const sim::FaultCounts& faults) {
  const auto slots = faults.find("slot-decided-twice");
  if (slots == faults.end()) return std::nullopt;
  return fmt::format("{} {} decided twice, because more replicas lied than the group survives", slots->second,
                     slots->second == 1 ? "slot was" : "slots were");
}

// `replicas` is 0 if each seed picked its own size.
Json totals_json(const SimArguments& a, const scenario::Totals& totals, std::uint32_t replicas,
                 const std::optional<std::string>& expected, double seconds) {
  nlohmann::json violations = nlohmann::json::array();
  for (const scenario::FailedSeed& f : totals.failures) {
    violations.push_back({{"seed", f.seed},
                          {"property", f.property},
                          {"detail", f.detail},
                          {"expected", asks_for_too_many_liars(a)},
                          {"rerun", rerun_command(a, f.seed)}});
  }
  nlohmann::json expected_violations = nlohmann::json::array();
  if (expected) expected_violations.push_back({{"property", "agreement"}, {"detail", *expected}});
  return {{"engine", a.engine},
          {"replicas", replicas == 0 ? Json("mixed") : Json(replicas)},
          {"seeds", totals.seeds},
          {"violations", violations},
          {"expected_violations", expected_violations},
          {"faults", totals.faults},
          {"commands", totals.commands},
          {"simulated_seconds", static_cast<double>(totals.simulated_ms) / 1000},
          {"seconds", seconds},
          {"trace_hash", fmt::format("{:016x}", totals.trace_hash)}};
}

void add_violation(Lines& text, const SimArguments& a, const scenario::FailedSeed& failure) {
  const std::string rerun = rerun_command(a, failure.seed);
  text.add("VIOLATED {} with seed {}: {}\n  rerun: {}", failure.property, failure.seed, failure.detail, rerun);
  if (a.save.empty()) text.add("  save it as a scenario: {} --save seed-{}.toml", rerun, failure.seed);
  if (asks_for_too_many_liars(a)) text.add("  a violation was expected: more replicas lie than this group survives");
}

void add_faults(Lines& text, const sim::FaultCounts& faults) {
  std::string counts;
  for (const auto& [name, count] : faults) counts += fmt::format(" {} {}", name, count);
  text.add("  faults that took effect:{}", faults.empty() ? " none" : counts);
}

double seconds_since(std::chrono::steady_clock::time_point start) {
  return std::chrono::duration<double>(std::chrono::steady_clock::now() - start).count();
}

void make_steps_directory(const std::string& dir) {
  std::error_code failure;
  create_directories_durably(dir, failure);
  if (!failure && ::access(dir.c_str(), W_OK) != 0) failure.assign(errno, std::generic_category());
  if (failure) throw user_error("--steps {}: {}; name another directory", dir, failure.message());
}

bool is_beyond_fault_bound(const scenario::Scenario& drawn) {
  return scenario::judging_of(drawn) == scenario::Judging::beyond_fault_bound;
}

sim::RunResult simulate_seed(const SimArguments& a, std::uint64_t seed, const scenario::Scenario& drawn) {
  const std::string steps = fmt::format("{}/seed-{}.jsonl", a.steps, seed);
  sim::RunResult result = scenario::run_under_oracles(drawn, [&](sim::Cluster& world) {
    if (!a.steps.empty()) events::record_steps(world, steps);
  });
  if (!a.steps.empty()) sync_tree(steps);
  return result;
}

// Runs the scenario again, and writes one event on each line, in the form that `gateway --play` shows.
void write_sim_trace(const std::filesystem::path& file, std::uint64_t seed, const scenario::Scenario& drawn) {
  constexpr std::uint64_t kStartMs = sim::kEpochUs / 1000;
  constexpr std::size_t kMaxTextBytes = 4000;
  const std::string failure = fmt::format("--trace: {} cannot be written", file.string());
  create_empty_file(file);
  std::ofstream out(file);  // open it first, so that a wrong name does not waste a long run
  if (!out) throw UserError(failure + "; name a file in a directory that exists");

  std::uint64_t count = 0;
  const auto add = [&](const events::Event& event) { out << events::line_of(event, ++count) << "\n"; };
  const auto note = [&](const std::string& text) {
    add({"note", kStartMs, std::nullopt, {{"text", text.substr(0, kMaxTextBytes)}}});
  };
  note(fmt::format("simulation, seed {}", seed));
  for (const std::string& line : scenario::summary(drawn)) note("scenario: " + line);

  scenario::SimTracer tracer(add, /*reports_suites=*/true);
  const sim::RunResult outcome = scenario::run_under_oracles(drawn, [&](sim::Cluster& world) {
    tracer.watch(world);
    world.hooks().trace = [&](const std::string& line) { tracer.note(line); };
  });

  std::string detail =
      is_beyond_fault_bound(drawn) ? "a violation was expected: more replicas lie here than the group survives." : "";
  if (outcome.violation) detail = fmt::format("{}: {}", outcome.violation->property, outcome.violation->detail);
  // If more replicas lie than the group tolerates, a slot that is decided twice fails no check of the simulator.
  const bool is_violated = outcome.violation || outcome.faults.contains("slot-decided-twice");
  const char* const unviolated = is_beyond_fault_bound(drawn) ? "indeterminate" : "safe";
  add({"audited",
       kStartMs + outcome.simulated_ms,
       std::nullopt,
       {{"verdict", is_violated ? "violated" : unviolated},
        {"from", std::uint64_t{1}},
        {"to", outcome.slots},
        {"detail", detail.substr(0, kMaxTextBytes)}}});

  out.close();
  if (!out) throw UserError(failure + " completely; free some space, or name another file");
  sync_tree(file);
}

// Runs one seed. Shrinks its schedule if it fails, unless the user saves it. Writes its trace if the user asks for one.
CommandResult run_one(const GlobalOptions& options, const SimArguments& a, std::uint64_t seed) {
  constexpr std::size_t kShrinkRuns = 400;
  const auto started = std::chrono::steady_clock::now();
  scenario::Scenario whole = scenario::draw_scenario(seed, draw_options(a, options.program));
  const bool is_beyond_bound = is_beyond_fault_bound(whole);
  whole.source = rerun_command(a, seed);
  whole.mutant = a.mutant;
  // The mutant must not change how the seed is judged, here or in the saved scenario.
  if (!a.mutant.empty() && !is_beyond_bound) whole.options.always_checks_properties = true;
  if (!a.save.empty()) write_scenario(a.save, whole);  // before the run, which may abort

  const sim::RunResult outcome = simulate_seed(a, seed, whole);
  const auto shrunk = outcome.violation && a.save.empty() ? shrink_with_progress(whole, kShrinkRuns) : std::nullopt;
  const std::vector<std::string> schedule = scenario::summary(shrunk ? shrunk->scenario : whole);
  if (!a.trace.empty()) write_sim_trace(a.trace, seed, whole);
  const auto expected = is_beyond_bound ? expected_violation(outcome.faults) : std::nullopt;
  scenario::Totals totals{1,  outcome.commands, outcome.slots,     outcome.simulated_ms,
                          {}, outcome.faults,   outcome.trace_hash};
  if (outcome.violation) totals.failures.push_back({seed, outcome.violation->property, outcome.violation->detail});

  Json json = totals_json(a, totals, whole.options.replicas, expected, seconds_since(started));
  Lines text;
  for (const std::string& line : schedule) text.add("  {}", line);
  add_faults(text, outcome.faults);
  if (outcome.violation) {
    json["violations"][0]["shrunk"] = schedule;
    add_violation(text, a, totals.failures.front());
    if (shrunk) text.add("  the schedule above is the smallest found that still fails: {}", shrunk->failure);
  } else {
    std::string verdict = "nothing violated";
    if (is_beyond_bound) verdict = "more replicas lied than the group tolerates, but no slot was decided twice";
    if (expected) verdict = "agreement was violated, as expected: " + *expected;
    text.add("seed {}: {}; {}, {}, {}", seed, verdict, plural(outcome.slots, "slot"),
             plural(outcome.commands, "command"), plural(outcome.simulated_ms / 1000, "simulated second"));
  }

  if (!a.save.empty()) {
    text.add("saved; run it again: breakwater scenario run {}", shell_path(a.save));
    if (outcome.violation || expected) text.add("make it minimal: breakwater scenario shrink {}", shell_path(a.save));
  }
  if (!a.trace.empty()) text.add("see it in a browser: {} gateway --play {}", a.program, shell_word(a.trace));
  return {json, text, outcome.violation ? kRefused : kDone};
}

CommandResult run_many(const GlobalOptions& options, const SimArguments& a) {
  const auto [first, last] = parse_seeds(a.seeds);
  const auto started = std::chrono::steady_clock::now();
  const std::uint32_t jobs = a.jobs > 0 ? a.jobs : usable_cores();
  std::optional<ProgressLine> progress(std::in_place, "seeds", last - first + 1);
  const scenario::DrawOptions drawing = draw_options(a, options.program);
  const auto run_seed = [&](std::uint64_t seed) {
    return simulate_seed(a, seed, scenario::draw_scenario(seed, drawing));
  };
  const auto ran = scenario::run_seeds(first, last, run_seed, jobs, a.first, [&](const scenario::Totals& now) {
    progress->show(now.seeds, plural(now.failures.size(), "violation"));
  });
  progress.reset();
  const scenario::Totals totals = or_throw(ran);
  const auto expected = totals.failures.empty() ? expected_violation(totals.faults) : std::nullopt;
  const double seconds = seconds_since(started);

  Lines text;
  for (const scenario::FailedSeed& failure : totals.failures) add_violation(text, a, failure);
  text.add("{}, {}; {}, {:.1f} simulated hours in {:.1f} s ({:.1f} seeds a minute)", plural(totals.seeds, "seed"),
           plural(totals.failures.size(), expected ? "unexpected violation" : "violation"),
           plural(totals.commands, "command"), static_cast<double>(totals.simulated_ms) / 3'600'000, seconds,
           static_cast<double>(totals.seeds) * 60 / seconds);
  if (expected) text.add("  agreement was violated, as expected: {}", *expected);
  add_faults(text, totals.faults);
  if (!a.mutant.empty() && totals.failures.empty())
    text.add("these seeds do not show the mutant's harm; this does: {}", scenario::find_mutant(a.mutant)->command);
  return {totals_json(a, totals, drawing.replicas, expected, seconds), text,
          totals.failures.empty() ? kDone : kRefused};
}

CommandResult run_slowness_search(const GlobalOptions& options, const SimArguments& a) {
  const std::uint32_t replicas = draw_options(a, options.program).replicas;
  const auto search = lab_of(a.engine).search_slowness;
  if (search == nullptr) throw user_error("--slowness: {} does not replace a slow liar; leave out --engine", a.engine);
  if (replicas == 0) throw UserError("--slowness needs a group of one size; give --replicas a number");

  std::optional<ProgressLine> progress(std::in_place, "trials", std::nullopt);
  std::uint64_t trials = 0;
  double least = 1;
  const std::vector<SlowAttack> worst = search(replicas, [&](const SlowAttack& tried) {
    least = std::min(least, tried.kept);
    progress->show(++trials, fmt::format("the worst so far keeps {:.2f}", least));
  });
  progress.reset();

  Json attacks = Json::array();
  Lines text;
  text.add("the share of their rate that correct clients keep over a rotation of {} replicas, after {}:", replicas,
           plural(trials, "trial"));
  for (const SlowAttack& attack : worst) {
    attacks.push_back(
        {{"kept", attack.kept}, {"clients", attack.clients}, {"strategy", attack.strategy}, {"moves", attack.moves}});
    text.add("  {:.2f} if {}\n       {}: each liar {}", attack.kept, attack.clients, attack.strategy, attack.moves);
  }
  return {{{"replicas", replicas}, {"trials", trials}, {"attacks", attacks}}, text, kDone};
}

}  // namespace

void describe_sim_command(Subcommand command, const GlobalOptions& options) {
  command.needs(kNoCluster)
      .has_help("run the deterministic simulator, which tries to break the group with seeded faults");
  const auto a = std::make_shared<SimArguments>();
  a->program = shell_word(options.program_name);
  command.add_option("--engine", a->engine, "the consensus protocol: " + engine_names(""))
      .show_default(fmt::format("{}, or that of --mutant", default_engine().name));
  command.add_option("--replicas", a->replicas, "the group's size: " + help_of_replicas());
  const Option seeds = command.add_option("--seeds", a->seeds, "A..B: the range of seeds to run").show_default();
  command.add_option("--commands", a->commands, "how many commands the clients send in each run")
      .range(1u, 100000u)
      .show_default();
  command.add_option("--profile", a->profile, fmt::format("the kind of faults: {}", profile_names())).show_default();
  command.add_option(
      "--byzantine", a->byzantine,
      fmt::format("{}: make this replica lie; the seed then makes no other replica lie", kByzantineForm));
  add_mutant_option(command, a->mutant);
  command.add_option("--jobs", a->jobs, "how many processes to use; 0 means one per processor").show_default();
  command
      .add_option("--seed", a->seed,
                  "run one seed and show its schedule of faults; if it fails, show a shorter one that still fails")
      .excludes(seeds);
  command.add_option("--trace", a->trace, "with --seed: write its events to this file, for 'gateway --play'")
      .is_output();
  command.add_option("--save", a->save, "with --seed: write its run to this file, for 'scenario run' and 'shrink'")
      .is_output();
  command.add_option(
      "--steps", a->steps,
      "write the protocol steps of each run to this directory; scripts/dev/check-steps checks them against "
      "the specification");
  command.add_flag("--first", a->first, "stop at the first seed that fails");
  command
      .add_flag("--slowness", a->slowness,
                "run no seeds, but search for the attack that leaves correct clients the least throughput; this takes "
                "minutes")
      .excludes(seeds);

  command.runs([command, &options, a] {
    const SimArguments unset;
    const bool chooses_seeds =
        a->seed || a->first || !a->byzantine.empty() || a->profile != unset.profile || a->commands != unset.commands;
    if (a->slowness && (chooses_seeds || !(a->trace + a->save + a->steps).empty()))
      throw UserError("--slowness chooses its own load and faults; give it only --replicas and --mutant");
    if (!a->trace.empty() && !a->seed) throw UserError("--trace needs --seed N");
    if (!a->save.empty() && !a->seed) throw UserError("--save needs --seed N");
    if (!a->steps.empty()) make_steps_directory(a->steps);
    a->mutant = choose_mutant(a->mutant);
    if (!command.was_given("--engine")) a->engine = engine_for_mutant(a->mutant);
    if (find_engine(a->engine) != nullptr) expect_engine_of_mutant(a->mutant, a->engine);
    scenario::switch_mutant(a->mutant);
    if (a->slowness) return run_slowness_search(options, *a);
    return a->seed ? run_one(options, *a, *a->seed) : run_many(options, *a);
  });
}

}  // namespace breakwater::cli
