// sim: runs the deterministic simulator and shows its progress. Reports a violation with its seed, trace and shrunk
// schedule.
#include <fmt/format.h>
#include <fmt/ranges.h>
#include <unistd.h>

#include <chrono>
#include <iostream>
#include <thread>

#include "admin/progress.hpp"
#include "cli/commands/commands.hpp"
#include "cli/output/output.hpp"
#include "cli/output/scenario_output.hpp"
#include "cli/output/sim_trace.hpp"
#include "cli/replica_arguments.hpp"
#include "cli/simulator_options.hpp"
#include "core/text/plural.hpp"
#include "lab/scenario/mutants.hpp"
#include "lab/scenario/simulate.hpp"
#include "lab/scenario/steps.hpp"
#include "lab/sim/workers.hpp"
#include "sdk/config/suggested_commands.hpp"
#include "store/files/durable_tree.hpp"

namespace breakwater::cli {

namespace {

std::string profile_names() {
  const auto& names = sim::kProfileNames;
  return fmt::format("{} or {}", fmt::join(names.begin(), names.end() - 1, ", "), names.back());
}

struct SimArguments {
  std::string engine{default_engine().name}, replicas, seeds = "1..200", profile = "mixed";
  std::uint32_t commands = 100, jobs = 0;
  std::optional<std::uint64_t> seed;
  std::string trace, save, steps, mutant;
  std::vector<std::string> byzantine;
  std::string program;  // as one word of a shell command
  bool first = false;
  bool can_save = true;  // a scenario file holds only booking commands
};

// Returns --replicas if given, otherwise the smallest group size that survives one fault.
std::string replicas_of(const SimArguments& a) {
  return a.replicas.empty() ? std::to_string(sim::group_sizes(a.engine).front()) : a.replicas;
}

std::string help_of_replicas() {
  std::string help;
  for (const EngineDescriptor* engine : engines()) {
    const std::vector<std::uint32_t> sizes = sim::group_sizes(engine->name);
    if (!help.empty()) help += fmt::format("; under {} ", engine->name);
    help += fmt::format("{} (default), {} or mixed", sizes[0], fmt::join(sizes.begin() + 1, sizes.end(), ", "));
  }
  return help;
}

// The caller guarantees that the engine and the size are known.
void add_byzantine(sim::PlanOptions& options, const std::string& item) {
  const ByzantineReplica liar = parse_byzantine(item);
  const std::uint32_t replicas = options.replicas == 0 ? sim::group_sizes(options.engine).front() : options.replicas;
  if (liar.id.value >= replicas)
    throw UserError(fmt::format("--byzantine: '{}' is not ID=STRATEGY with an id from 0 to {}", item, replicas - 1));
  const auto strategy = adversary::parse_strategy(liar.strategy, options.engine);
  if (!strategy) throw UserError("--byzantine: " + strategy.error());
  if (!options.byzantine.emplace(liar.id.value, strategy->text).second)
    throw UserError(fmt::format("--byzantine names replica {} twice; give it one strategy", liar.id.value));
}

sim::PlanOptions plan_options(const SimArguments& a, const Program& program) {
  if (!find_engine(a.engine)) throw UserError(fmt::format("--engine {}: choose {}", a.engine, engine_names("")));
  const auto profile = std::ranges::find(sim::kProfileNames, a.profile);
  if (profile == sim::kProfileNames.end())
    throw UserError(fmt::format("--profile {}: choose {}", a.profile, profile_names()));
  sim::PlanOptions options;
  options.profile = static_cast<sim::Profile>(profile - sim::kProfileNames.begin());
  options.commands = a.commands;
  if (!program.books()) options.own_service = {program.make_service, program.sample_command};
  options.engine = a.engine;
  options.replicas = 0;
  const std::vector<std::uint32_t> sizes = sim::group_sizes(a.engine);
  for (const std::uint32_t n : sizes) {
    if (replicas_of(a) == std::to_string(n)) options.replicas = n;
  }
  if (options.replicas == 0 && a.replicas != "mixed") {
    throw UserError(fmt::format("--replicas {}: choose {} or mixed", a.replicas, fmt::join(sizes, ", ")));
  }
  const bool has_schedules = lab_of(a.engine).messages.proposed_batch != nullptr;
  if (options.profile == sim::Profile::reconfig && (!has_schedules || !a.byzantine.empty() || options.replicas != 4)) {
    throw UserError("--profile reconfig has its own group and liar; leave out --engine, --replicas and --byzantine");
  }
  const bool needs_lies = options.profile == sim::Profile::colluders || options.profile == sim::Profile::intermittent;
  if (needs_lies && lab_of(a.engine).strategies.empty())
    throw UserError(fmt::format("--profile {} needs strategies, and {} has none; choose another", a.profile, a.engine));
  for (const std::string& item : a.byzantine) add_byzantine(options, item);
  return options;
}

std::string rerun_command(const SimArguments& a, std::uint64_t seed) {
  const std::string engine = a.engine == default_engine().name ? "" : " --engine " + a.engine;
  std::string byzantine_flags;
  for (const std::string& item : a.byzantine) byzantine_flags += " --byzantine " + item;
  const std::string mutant = a.mutant.empty() ? "" : " --mutant " + a.mutant;
  return fmt::format("{} sim{}{} --replicas {} --commands {} --profile {}{} --seed {}", a.program, mutant, engine,
                     replicas_of(a), a.commands, a.profile, byzantine_flags, seed);
}

// True if --byzantine or the profile gives the group more liars than it survives.
bool exceeds_fault_bound(const SimArguments& a) {
  const EngineDescriptor& engine = *find_engine(a.engine);
  if (!engine.signs) return !a.byzantine.empty() || a.profile == "twins";
  return a.replicas != "mixed" &&
         a.byzantine.size() > engine.quorums(static_cast<std::uint32_t>(std::stoul(replicas_of(a)))).f;
}

// Colluders may break agreement. That fails no seed, as long as the audit reports it and accuses only liars.
std::optional<std::string> expected_violation(const sim::FaultCounts& faults) {
  const auto slots = faults.find("slot-decided-twice");
  if (slots == faults.end()) return std::nullopt;
  return fmt::format("{} {} decided twice, because more replicas lied than the group survives", slots->second,
                     slots->second == 1 ? "slot was" : "slots were");
}

// `replicas` is 0 if each seed picked its own size.
Json totals_json(const SimArguments& a, const sim::Totals& totals, std::uint32_t replicas,
                 const std::optional<std::string>& expected, double seconds) {
  nlohmann::json violations = nlohmann::json::array();
  for (const sim::FailedSeed& f : totals.failures) {
    violations.push_back({{"seed", f.seed},
                          {"property", f.property},
                          {"detail", f.detail},
                          {"expected", exceeds_fault_bound(a)},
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

void show_violation(const SimArguments& a, const sim::FailedSeed& failure) {
  std::cout << "VIOLATED " << failure.property << " with seed " << failure.seed << ": " << failure.detail
            << "\n  rerun: " << rerun_command(a, failure.seed) << "\n";
  if (a.can_save && a.save.empty()) {
    std::cout << fmt::format("  save it as a scenario: {} --save seed-{}.toml\n", rerun_command(a, failure.seed),
                             failure.seed);
  }
  if (exceeds_fault_bound(a)) std::cout << "  a violation was expected: more replicas lie than this group survives\n";
}

void show_faults(const sim::FaultCounts& faults) {
  std::cout << "  faults that took effect:" << (faults.empty() ? " none" : "");
  for (const auto& [name, count] : faults) std::cout << " " << name << " " << count;
  std::cout << "\n";
}

void make_steps_directory(const std::string& dir) {
  std::error_code failure;
  create_directories_durably(dir, failure);
  if (!failure && ::access(dir.c_str(), W_OK) != 0) failure.assign(errno, std::generic_category());
  if (failure) throw UserError(fmt::format("--steps {}: {}; name another directory", dir, failure.message()));
}

sim::RunResult simulate_seed(const SimArguments& a, std::uint64_t seed, const sim::Plan& plan) {
  const std::string steps = fmt::format("{}/seed-{}.jsonl", a.steps, seed);
  sim::RunResult result = sim::run(plan, [&](sim::Cluster& world) {
    if (!a.steps.empty()) scenario::record_steps(world, steps);
  });
  if (!a.steps.empty()) sync_tree(steps);
  return result;
}

// Runs one seed. Shrinks its schedule if it fails, unless the user saves it. Writes its trace if the user asks for one.
int run_one(const GlobalOptions& options, const SimArguments& a, std::uint64_t seed) {
  constexpr std::size_t kShrinkRuns = 400;
  const auto started = std::chrono::steady_clock::now();
  const sim::Plan plan = sim::make_plan(seed, plan_options(a, options.program));
  scenario::Scenario whole = scenario::scenario_of(plan);
  whole.source = rerun_command(a, seed);
  whole.mutant = a.mutant;
  if (!a.mutant.empty() && !plan.is_beyond_budget) whole.options.always_checks_properties = true;  // as the seed does
  if (!a.save.empty()) write_scenario(a.save, whole);  // before the run, which may abort
  const sim::RunResult outcome = simulate_seed(a, seed, plan);
  const auto shrunk = outcome.violation && a.save.empty() ? shrink_with_progress(whole, kShrinkRuns) : std::nullopt;
  const std::vector<std::string> schedule = scenario::summary(shrunk ? shrunk->scenario : whole);
  if (!a.trace.empty()) write_sim_trace(a.trace, seed, plan);
  const auto expected = plan.is_beyond_budget ? expected_violation(outcome.faults) : std::nullopt;
  if (options.json) {
    sim::Totals totals{1,  outcome.commands, outcome.slots,     outcome.simulated_ms,
                       {}, outcome.faults,   outcome.trace_hash};
    if (outcome.violation) totals.failures.push_back({seed, outcome.violation->property, outcome.violation->detail});
    const double seconds = std::chrono::duration<double>(std::chrono::steady_clock::now() - started).count();
    Json json = totals_json(a, totals, plan.options.replicas, expected, seconds);
    if (outcome.violation) json["violations"][0]["shrunk"] = schedule;
    print_json(json);
  } else {
    for (const std::string& line : schedule) std::cout << "  " << line << "\n";
    show_faults(outcome.faults);
    if (outcome.violation) {
      show_violation(a, {seed, outcome.violation->property, outcome.violation->detail});
      if (shrunk)
        std::cout << "  the schedule above is the smallest found that still fails: " << shrunk->failure << "\n";
    } else {
      const std::string result = expected ? "agreement was violated, as expected: " + *expected
                                 : plan.is_beyond_budget
                                     ? "more replicas lied than the group tolerates, but no slot was decided twice"
                                     : "nothing violated";
      std::cout << fmt::format("seed {}: {}; {}, {}, {}\n", seed, result, plural(outcome.slots, "slot"),
                               plural(outcome.commands, "command"),
                               plural(outcome.simulated_ms / 1000, "simulated second"));
    }
    if (!a.save.empty()) {
      std::cout << "saved; run it again: breakwater scenario run " << a.save << "\n";
      if (outcome.violation || expected) std::cout << "make it minimal: breakwater scenario shrink " << a.save << "\n";
    }
    if (!a.trace.empty()) std::cout << "see it in a browser: " << a.program << " gateway --play " << a.trace << "\n";
  }
  return outcome.violation ? kRefused : kDone;
}

int run_many(const GlobalOptions& options, const SimArguments& a) {
  const auto [first, last] = parse_seeds(a.seeds);
  const auto started = std::chrono::steady_clock::now();
  const std::uint32_t jobs = a.jobs > 0 ? a.jobs : std::max(1u, std::thread::hardware_concurrency());
  std::optional<ProgressLine> progress(std::in_place, "seeds", last - first + 1);
  const sim::PlanOptions planned = plan_options(a, options.program);
  const auto run_seed = [&](std::uint64_t seed) { return simulate_seed(a, seed, sim::make_plan(seed, planned)); };
  const auto ran = sim::run_seeds(first, last, run_seed, jobs, a.first, [&](const sim::Totals& now) {
    progress->show(now.seeds, plural(now.failures.size(), "violation"));
  });
  progress.reset();
  const sim::Totals totals = or_throw(ran);
  const auto expected = totals.failures.empty() ? expected_violation(totals.faults) : std::nullopt;
  const double seconds = std::chrono::duration<double>(std::chrono::steady_clock::now() - started).count();
  if (options.json) {
    print_json(totals_json(a, totals, planned.replicas, expected, seconds));
  } else {
    for (const sim::FailedSeed& f : totals.failures) show_violation(a, f);
    std::cout << fmt::format("{}, {}; {}, {:.1f} simulated hours in {:.1f} s ({:.1f} seeds a minute)\n",
                             plural(totals.seeds, "seed"),
                             plural(totals.failures.size(), expected ? "unexpected violation" : "violation"),
                             plural(totals.commands, "command"), static_cast<double>(totals.simulated_ms) / 3'600'000,
                             seconds, static_cast<double>(totals.seeds) * 60 / seconds);
    if (expected) std::cout << "  agreement was violated, as expected: " << *expected << "\n";
    show_faults(totals.faults);
  }
  return totals.failures.empty() ? kDone : kRefused;
}

}  // namespace

void add_sim_command(Subcommand app, const GlobalOptions& options) {
  Subcommand command =
      app.add_subcommand("sim", "run the deterministic simulator, which tries to break the group with seeded faults");
  const auto a = std::make_shared<SimArguments>();
  a->program = shell_word(options.program_name);
  command.add_option("--engine", a->engine, engine_names("")).show_default();
  command.add_option("--replicas", a->replicas, help_of_replicas());
  const Option seeds = command.add_option("--seeds", a->seeds, "A..B: the range of seeds to run").show_default();
  command.add_option("--commands", a->commands, "commands per seed").range(1u, 100000u).show_default();
  command.add_option("--profile", a->profile, fmt::format("the kind of faults: {}", profile_names())).show_default();
  command.add_option("--byzantine", a->byzantine,
                     fmt::format("{}: make this replica lie; the seed then picks no liars", kByzantineForm));
  add_mutant_option(command, a->mutant);
  command.add_option("--jobs", a->jobs, "how many processes to use; 0 means one per processor").show_default();
  command
      .add_option("--seed", a->seed,
                  "run one seed and show its schedule; if it fails, show a shorter one that still fails")
      .excludes(seeds);
  command.add_option("--trace", a->trace, "with --seed: write its events to this file, for 'gateway --play'");
  command.add_option("--save", a->save, "with --seed: write its run to this file, for 'scenario run' and 'shrink'")
      .not_empty("must name a file");
  command.add_option("--steps", a->steps, "write each seed's steps to this directory, for scripts/dev/check-steps")
      .not_empty("must name a directory");
  a->can_save = options.program.books();
  command.add_flag("--first", a->first, "stop at the first violation");
  command.runs([&options, a] {
    if (!a->trace.empty() && !a->seed) throw UserError("--trace needs --seed N");
    if (!a->save.empty() && !a->seed) throw UserError("--save needs --seed N");
    if (!a->save.empty() && !a->can_save)
      throw UserError("--save: a scenario file holds only booking commands; repeat this run with --seed instead");
    if (!a->steps.empty()) make_steps_directory(a->steps);
    a->mutant = choose_mutant(a->mutant);
    scenario::switch_mutant(a->mutant);
    return a->seed ? run_one(options, *a, *a->seed) : run_many(options, *a);
  });
}

}  // namespace breakwater::cli
