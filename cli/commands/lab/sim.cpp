// sim: runs the deterministic simulator and shows its progress. Reports a violation with its seed, trace and shrunk
// schedule.
#include <fmt/format.h>
#include <unistd.h>

#include <array>
#include <chrono>
#include <iostream>
#include <thread>

#include "app/admin/progress.hpp"
#include "app/scenario/steps.hpp"
#include "cli/commands/commands.hpp"
#include "cli/output/output.hpp"
#include "cli/output/scenario_output.hpp"
#include "cli/output/sim_trace.hpp"
#include "cli/simulator_options.hpp"
#include "core/text/plural.hpp"
#include "faults/scenario/mutants.hpp"
#include "faults/scenario/simulate.hpp"
#include "faults/sim/workers.hpp"
#include "sdk/config/suggested_commands.hpp"

namespace breakwater::cli {

namespace {

constexpr std::string_view kProfileNames =
    "mixed, calm, brutal, colluders, twins, changes, reconfig, retries or intermittent";

struct SimArguments {
  std::string engine = "pbft", replicas, seeds = "1..200", profile = "mixed";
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
  if (!a.replicas.empty()) return a.replicas;
  return a.engine == "raft" ? "3" : "4";
}

// "ID=STRATEGY", as `start --byzantine` takes it. The caller guarantees that the engine and the size are known.
void add_byzantine(sim::PlanOptions& options, const std::string& item) {
  const std::size_t equals = item.find('=');
  const std::string id = item.substr(0, equals);
  const std::uint32_t smallest = options.engine == sim::Engines::raft ? 3 : 4;
  const std::uint32_t replicas = options.replicas == 0 ? smallest : options.replicas;
  if (equals == std::string::npos || id.size() != 1 || id[0] < '0' || id[0] >= '0' + static_cast<char>(replicas)) {
    throw UserError(fmt::format("--byzantine: '{}' is not ID=STRATEGY with an id from 0 to {}", item, replicas - 1));
  }
  const bool raft = options.engine == sim::Engines::raft;
  const auto strategy = adversary::parse_strategy(item.substr(equals + 1),
                                                  raft ? adversary::ProtocolKind::raft : adversary::ProtocolKind::pbft);
  if (!strategy) throw UserError("--byzantine: " + strategy.error());
  if (!options.byzantine.emplace(static_cast<std::uint32_t>(id[0] - '0'), strategy->text).second)
    throw UserError(fmt::format("--byzantine names replica {} twice; give it one strategy", id));
}

sim::PlanOptions plan_options(const SimArguments& a, const Program& program) {
  const bool raft = a.engine == "raft";
  if (!raft && a.engine != "pbft") throw UserError(fmt::format("--engine {}: choose pbft or raft", a.engine));
  const auto profile = sim::profile_named(a.profile);
  if (!profile) throw UserError(fmt::format("--profile {}: choose {}", a.profile, kProfileNames));
  sim::PlanOptions options;
  options.profile = *profile;
  options.commands = a.commands;
  if (!program.books()) options.own_service = {program.make_service, program.sample_command};
  options.engine = raft ? sim::Engines::raft : sim::Engines::pbft;
  options.replicas = 0;
  for (const std::uint32_t n : raft ? std::array{3u, 4u, 5u, 7u} : std::array{4u, 5u, 7u, 10u}) {
    if (replicas_of(a) == std::to_string(n)) options.replicas = n;
  }
  if (options.replicas == 0 && a.replicas != "mixed") {
    throw UserError(fmt::format("--replicas {}: choose {} or mixed", a.replicas, raft ? "3, 4, 5, 7" : "4, 5, 7, 10"));
  }
  if (*profile == sim::Profile::reconfig && (raft || !a.byzantine.empty() || options.replicas != 4)) {
    throw UserError(
        "--profile reconfig has four PBFT replicas and its own liar; leave out --engine, --replicas and "
        "--byzantine");
  }
  for (const std::string& item : a.byzantine) add_byzantine(options, item);
  return options;
}

std::string rerun_command(const SimArguments& a, std::uint64_t seed) {
  const std::string engine = a.engine == "pbft" ? "" : " --engine " + a.engine;
  std::string byzantine_flags;
  for (const std::string& item : a.byzantine) byzantine_flags += " --byzantine " + item;
  const std::string mutant = a.mutant.empty() ? "" : " --mutant " + a.mutant;
  return fmt::format("{} sim{}{} --replicas {} --commands {} --profile {}{} --seed {}", a.program, mutant, engine,
                     replicas_of(a), a.commands, a.profile, byzantine_flags, seed);
}

// True if --byzantine or the profile gives the group more liars than it survives.
bool has_too_many_liars(const SimArguments& a) {
  if (a.engine == "raft") return !a.byzantine.empty() || a.profile == "twins";
  return a.replicas != "mixed" &&
         a.byzantine.size() > Quorums::byzantine(static_cast<std::uint32_t>(std::stoul(replicas_of(a)))).f;
}

// Colluders may break agreement. That fails no seed, as long as the audit reports it and accuses only liars.
std::optional<std::string> expected_violation(const sim::FaultCounts& faults) {
  const auto slots = faults.find("slot-decided-twice");
  if (slots == faults.end()) return std::nullopt;
  return fmt::format("{} {} decided twice, because more replicas lied than the group survives", slots->second,
                     slots->second == 1 ? "slot was" : "slots were");
}

nlohmann::json expected_violations_json(const std::optional<std::string>& detail) {
  nlohmann::json violations = nlohmann::json::array();
  if (detail) violations.push_back({{"property", "agreement"}, {"detail", *detail}});
  return violations;
}

void show_violation(const SimArguments& a, const sim::FailedSeed& failure) {
  std::cout << "VIOLATED " << failure.property << " with seed " << failure.seed << ": " << failure.detail
            << "\n  rerun: " << rerun_command(a, failure.seed) << "\n";
  if (a.can_save && a.save.empty()) {
    std::cout << fmt::format("  save it as a scenario: {} --save seed-{}.toml\n", rerun_command(a, failure.seed),
                             failure.seed);
  }
  if (has_too_many_liars(a)) std::cout << "  a violation was expected: more replicas lie than this group survives\n";
}

void show_faults(const sim::FaultCounts& faults) {
  std::cout << "  faults that took effect:" << (faults.empty() ? " none" : "");
  for (const auto& [name, count] : faults) std::cout << " " << name << " " << count;
  std::cout << "\n";
}

void make_steps_directory(const std::string& dir) {
  std::error_code failure;
  std::filesystem::create_directories(dir, failure);
  if (!failure && ::access(dir.c_str(), W_OK) != 0) failure.assign(errno, std::generic_category());
  if (failure) throw UserError(fmt::format("--steps {}: {}; name another directory", dir, failure.message()));
}

sim::Outcome simulate_seed(const SimArguments& a, std::uint64_t seed, const sim::Plan& plan) {
  return sim::run(plan, [&](sim::Cluster& world) {
    if (!a.steps.empty()) scenario::record_steps(world, fmt::format("{}/seed-{}.jsonl", a.steps, seed));
  });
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
  const sim::Outcome outcome = simulate_seed(a, seed, plan);
  const auto shrunk = outcome.violation && a.save.empty() ? shrink_with_progress(whole, kShrinkRuns) : std::nullopt;
  const std::vector<std::string> schedule = scenario::summary(shrunk ? shrunk->scenario : whole);
  if (!a.trace.empty()) write_sim_trace(a.trace, seed, plan);
  const auto expected = plan.is_beyond_budget ? expected_violation(outcome.faults) : std::nullopt;
  if (options.json) {
    nlohmann::json violations = nlohmann::json::array();
    if (outcome.violation) {
      violations.push_back({{"seed", seed},
                            {"property", outcome.violation->property},
                            {"detail", outcome.violation->detail},
                            {"expected", has_too_many_liars(a)},
                            {"shrunk", schedule},
                            {"rerun", rerun_command(a, seed)}});
    }
    const std::string hash = fmt::format("{:016x}", outcome.trace_hash);
    print_json({{"engine", a.engine},
                {"replicas", plan.options.replicas},
                {"seeds", 1},
                {"violations", violations},
                {"expected_violations", expected_violations_json(expected)},
                {"faults", outcome.faults},
                {"commands", outcome.commands},
                {"simulated_seconds", static_cast<double>(outcome.simulated_ms) / 1000},
                {"seconds", std::chrono::duration<double>(std::chrono::steady_clock::now() - started).count()},
                {"trace_hash", hash}});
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
  if (!ran) throw UserError(ran.error());
  const sim::Totals& totals = *ran;
  const auto expected = totals.failures.empty() ? expected_violation(totals.faults) : std::nullopt;
  const double seconds = std::chrono::duration<double>(std::chrono::steady_clock::now() - started).count();
  if (options.json) {
    nlohmann::json violations = nlohmann::json::array();
    for (const sim::FailedSeed& f : totals.failures) {
      violations.push_back({{"seed", f.seed},
                            {"property", f.property},
                            {"detail", f.detail},
                            {"expected", has_too_many_liars(a)},
                            {"rerun", rerun_command(a, f.seed)}});
    }
    const nlohmann::json replicas =
        a.replicas == "mixed" ? nlohmann::json("mixed") : nlohmann::json(std::stoul(replicas_of(a)));
    const std::string hash = fmt::format("{:016x}", totals.trace_hash);
    print_json({{"engine", a.engine},
                {"replicas", replicas},
                {"seeds", totals.seeds},
                {"violations", violations},
                {"expected_violations", expected_violations_json(expected)},
                {"faults", totals.faults},
                {"commands", totals.commands},
                {"simulated_seconds", static_cast<double>(totals.simulated_ms) / 1000},
                {"seconds", seconds},
                {"trace_hash", hash}});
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
  command.add_option("--engine", a->engine, "pbft or raft").show_default();
  command.add_option("--replicas", a->replicas,
                     "4 (default), 5, 7, 10 or mixed; under raft 3 (default), 4, 5, 7 or mixed");
  const Option seeds = command.add_option("--seeds", a->seeds, "A..B: the range of seeds to run").show_default();
  command.add_option("--commands", a->commands, "commands per seed").range(1u, 100000u).show_default();
  command.add_option("--profile", a->profile, fmt::format("the kind of faults: {}", kProfileNames)).show_default();
  command.add_option("--byzantine", a->byzantine, "ID=STRATEGY: make this replica lie; the seed then picks no liars");
  add_mutant_option(command, a->mutant);
  command.add_option("--jobs", a->jobs, "how many processes to use; 0 means one per processor").show_default();
  command
      .add_option("--seed", a->seed,
                  "run one seed and show its schedule; if it fails, show a shorter one that still fails")
      .excludes(seeds);
  command.add_option("--trace", a->trace, "with --seed: write its events to this file, for 'gateway --play'");
  command.add_option("--save", a->save, "with --seed: write its run to this file, for 'scenario run' and 'shrink'")
      .not_empty("must name a file");
  command.add_option("--steps", a->steps, "write each seed's steps to this directory, for scripts/check-steps")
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
