// bench: measures what Byzantine tolerance costs, what each safeguard costs, or a running group.
#include <fmt/format.h>
#include <chrono>
#include <iostream>
#include <memory>
#include <set>

#include "app/admin/interrupts.hpp"
#include "bench/headline.hpp"
#include "bench/live/measurements.hpp"
#include "bench/workload.hpp"
#include "cli/commands/commands.hpp"
#include "cli/output/bench_output.hpp"
#include "cli/output/result_files.hpp"
#include "cli/region_options.hpp"
#include "net/codec/client.hpp"

namespace breakwater::cli {

namespace {

constexpr std::uint32_t kMaxOutstanding = 4096;

struct BenchArguments {
  bench::Choice choice;
  std::string engine, loss;
  ResultFiles files;
  RegionOptions regions;
  std::optional<std::uint32_t> windows, window_ms, warm_up_ms;
  double open_loop = 0;
  bool suite = false;

  std::uint32_t loss_ppm() const { return loss.empty() ? 0 : parse_loss(loss); }
  // Returns the first given option that describes the groups to start, or nothing.
  std::optional<std::string_view> group_option() const {
    const std::pair<std::string_view, bool> options[] = {{"--suite", suite},
                                                         {"--full", choice.full},
                                                         {"--only", !choice.pattern.empty()},
                                                         {"--engine", !engine.empty()},
                                                         {"--replicas", !choice.replicas.empty()},
                                                         {"--payload", !choice.payloads.empty()},
                                                         {"--round-trip-ms", !choice.round_trips_ms.empty()},
                                                         {"--loss", !loss.empty()},
                                                         {"--term-ms", !choice.terms_ms.empty()},
                                                         {"--slow-primary-ms", choice.slow_primary_ms > 0},
                                                         {"--preload", !choice.preload.empty()},
                                                         {"--in-memory", choice.in_memory}};
    for (const auto& [name, is_given] : options) {
      if (is_given) return name;
    }
    return std::nullopt;
  }
  bool wants_headline() const { return !group_option() && !choice.is_custom() && open_loop == 0; }
};

void check(const bench::BenchCase& bench_case) {
  const EngineDescriptor& engine = *bench_case.kind.engine;
  const std::string name = bench_case.name();
  if (bench_case.kind.replicas < engine.min_replicas || bench_case.kind.replicas > kMaxReplicas) {
    throw UserError(fmt::format("--replicas {}: a {} group has {} to {} replicas", bench_case.kind.replicas,
                                engine.name, engine.min_replicas, kMaxReplicas));
  }
  if (bench_case.round_trip_ms % 2 != 0)
    throw UserError(fmt::format("--round-trip-ms {}: give an even number", bench_case.round_trip_ms));
  if ((bench_case.term_ms || bench_case.slow_primary_ms > 0) && !bench_case.kind.has_primary_terms()) {
    throw UserError(fmt::format("--term-ms and --slow-primary-ms are for {}; give --engine {}, or leave them out",
                                bench::kProduct.engine->title, bench::kProduct.engine->name));
  }
  if (bench_case.term_ms > 0u && bench_case.term_ms < 500u)
    throw UserError(fmt::format("--term-ms {}: give at least 500, or 0 for no rotation", *bench_case.term_ms));
  if (bench_case.term_ms == 0u && bench_case.slow_primary_ms > 0)
    throw UserError("--term-ms 0 would let the slow primary lead for ever; give a term");
  if (bench_case.loss_ppm == LinkFault::kAllLost)
    throw UserError("--loss: nothing would arrive; give a share such as 1%");
  if (std::size_t{bench_case.bundle} * bench_case.payload_bytes > kMaxRequestBodyBytes / 2) {  // see Client::send()
    throw UserError(name + ": the call would be too large; lower --bundle or --payload");
  }
}

std::vector<bench::BenchCase> chosen_cases(const BenchArguments& a) {
  bench::Choice choice = a.choice;
  choice.loss_ppm = a.loss_ppm();
  choice.engine = find_engine(a.engine);
  if (choice.full && choice.is_custom()) throw UserError("--full runs every case; leave it out to choose some by hand");
  std::vector<bench::BenchCase> cases = choose(choice);
  // An open loop does not limit the outstanding commands, so merge cases that differ only in that number.
  std::set<std::string> names;
  std::erase_if(cases,
                [&](const bench::BenchCase& bench_case) { return !names.insert(bench_case.name(a.open_loop)).second; });
  if (cases.empty() && !choice.pattern.empty()) {
    throw UserError(fmt::format("--only {}: no case has that in its name; an example of a name is '{}'", choice.pattern,
                                bench::BenchCase().name()));
  }
  if (cases.empty()) throw UserError("--outstanding counts commands: it must not be less than --bundle");
  for (const bench::BenchCase& bench_case : cases) check(bench_case);
  return cases;
}

void show_progress(const std::string& text) {
  if (::isatty(STDERR_FILENO) != 0) std::cerr << "\r\033[K" << text << std::flush;
}

// Returns `timing`, changed by the options that the user gave.
BenchTiming timing_of(const BenchArguments& a, BenchTiming timing = {}) {
  timing.windows = a.windows.value_or(timing.windows);
  // The median of shorter windows would hide the hand-overs.
  for (const std::uint32_t term_ms : a.choice.terms_ms)
    timing.window = std::max<decltype(timing.window)>(timing.window, std::chrono::milliseconds(term_ms));
  if (a.window_ms) timing.window = std::chrono::milliseconds(*a.window_ms);
  if (a.warm_up_ms) timing.warm_up = std::chrono::milliseconds(*a.warm_up_ms);
  if (a.open_loop > 0) timing.open_loop_per_s = a.open_loop;
  return timing;
}

using BenchRun = std::function<bench::Result()>;

BenchRun headline_run(const BenchArguments& a) {
  using namespace std::chrono_literals;
  if (a.windows == 1u) throw UserError("--windows 1: an interval needs at least 2 rounds; give more, or use --suite");
  BenchTiming timing = timing_of(a, {.windows = 8, .window = 450ms, .warm_up = 100ms});
  if (!a.windows && !a.window_ms && !a.warm_up_ms) timing.deadline = std::chrono::steady_clock::now() + 82s;
  return [timing] { return measure_headline(timing, show_progress); };
}

BenchRun running_group_run(const GlobalOptions& options, const BenchArguments& a) {
  using namespace std::chrono_literals;
  if (const auto option = a.group_option()) {
    throw UserError(fmt::format(
        "{} is for groups that bench starts itself, and --dir names a running one; leave one out", *option));
  }
  if (a.choice.bundles.size() > 1) throw UserError("--dir measures one group: give --bundle one value");
  const std::uint32_t bundle = a.choice.bundles.empty() ? 1 : a.choice.bundles.front();
  std::vector<std::uint32_t> loads = a.choice.outstanding;
  if (std::ranges::any_of(loads, [&](std::uint32_t commands) { return commands < bundle; }))
    throw UserError("--outstanding counts commands: it must not be less than --bundle");
  for (const std::uint32_t calls : bench::kCurveLoads) {
    if (a.choice.outstanding.empty() && (a.open_loop == 0 || loads.empty()))
      loads.push_back(std::min(calls * bundle, kMaxOutstanding));
  }
  const BenchTiming timing = timing_of(a, {.window = 800ms, .warm_up = 200ms, .timeout = options.timeout_or(20)});
  return [=, cluster = open_cluster(options.cluster())] {
    return measure_running_group(cluster, loads, bundle, timing, show_progress);
  };
}

// Without --engine and --replicas, it returns the headline's two groups. The smaller one takes the first regions.
std::vector<PlacedGroup> groups_in_regions(const BenchArguments& a, const bench::RegionMatrix& matrix) {
  using bench::kProduct;
  bench::BenchCase chosen{a.engine.empty() ? kProduct : bench::Kind{find_engine(a.engine)}};
  if (!a.choice.replicas.empty()) {
    chosen.kind.replicas = a.choice.replicas.front();
    check(chosen);
    const std::string why = fmt::format("--replicas is {}", chosen.kind.replicas);
    return {{chosen, a.regions.placement(matrix, chosen.kind.replicas, why)}};
  }
  const std::uint32_t needed = chosen.kind.replicas;
  const bool has_spare_regions = needed < kProduct.replicas && a.regions.by_replica.size() == kProduct.replicas;
  const std::string why = fmt::format("{} has {} replicas", chosen.kind.engine->title, needed);
  const bench::Placement all = a.regions.placement(matrix, has_spare_regions ? kProduct.replicas : needed, why);
  std::vector<PlacedGroup> groups;
  if (a.engine.empty()) groups.push_back({{bench::kBaseline}, all});
  groups.push_back({chosen, all});
  for (PlacedGroup& group : groups) group.placement.replicas.resize(group.bench_case.kind.replicas);
  return groups;
}

BenchRun regions_run(const GlobalOptions& options, const BenchArguments& a) {
  BenchArguments rest = a;
  if (options.dir.empty()) rest.engine.clear(), rest.choice.replicas.clear();
  if (const auto option = a.choice.bundles.empty() ? rest.group_option() : "--bundle")
    throw UserError(fmt::format("{} does not work with --regions{}; leave it out", *option,
                                options.dir.empty() ? "" : " and --dir"));
  if (a.choice.replicas.size() > 1 || a.choice.outstanding.size() > 1)
    throw UserError(fmt::format("with --regions, give {} one value",
                                a.choice.replicas.size() > 1 ? "--replicas" : "--outstanding"));
  const bench::RegionMatrix matrix = bench::read_region_matrix(a.regions.file);
  std::optional<ClusterDir> running;
  std::vector<PlacedGroup> groups;
  BenchTiming timing = timing_of(a);
  if (options.dir.empty()) {
    options.limit_duration();
    groups = groups_in_regions(a, matrix);
  } else {
    running = open_cluster(options.cluster());
    timing.timeout = options.timeout_or(20);
    const std::uint32_t n = running->quorums().n;
    groups = {
        {case_of_group(running->config), a.regions.placement(matrix, n, fmt::format("the group has {} replicas", n))}};
  }
  for (PlacedGroup& group : groups)
    group.bench_case.outstanding = a.choice.outstanding.empty() ? 1 : a.choice.outstanding.front();
  return [=] { return measure_regions(matrix, groups, running, timing, show_progress); };
}

// Checks the options, and returns what they ask for.
BenchRun chosen_run(const GlobalOptions& options, const BenchArguments& a) {
  if (a.open_loop > 0 && !a.choice.outstanding.empty())
    throw UserError("--open-loop does not limit the commands in flight; leave out --outstanding, or --open-loop");
  if (a.regions.are_given()) return regions_run(options, a);
  if (!options.dir.empty()) return running_group_run(options, a);
  options.limit_duration();
  if (a.wants_headline()) return headline_run(a);
  return [cases = chosen_cases(a), timing = timing_of(a)] { return measure_cases(cases, timing, show_progress); };
}

bool is_measured(const bench::CaseResult& result) { return result.throughput_per_s.median > 0; }

int bench_command(const GlobalOptions& options, const BenchArguments& a) {
  const BenchRun measure = chosen_run(options, a);
  a.files.check();
  catch_interrupts();

  const bench::Result result = measure();
  show_progress("");
  if (options.json) print_json(bench_json(result));
  else print_bench(result);
  if (!result.cases.empty()) a.files.write(bench_json(result));
  if (result.ended_early.empty()) return std::ranges::all_of(result.cases, is_measured) ? kDone : kUnknown;
  std::cerr << "breakwater: bench ended early: " << result.ended_early
            << (result.dir.empty() ? "; nothing is left running" : "") << "\n";
  return kUnknown;
}

}  // namespace

void add_bench_command(Subcommand app, const GlobalOptions& options) {
  Subcommand command = app.add_subcommand(
      "bench", "measure what Byzantine tolerance costs; with --dir (not $BREAKWATER_DIR), measure that running group");
  const auto a = std::make_shared<BenchArguments>();
  bench::Choice& choice = a->choice;
  command.add_flag("--suite", a->suite,
                   "measure what each safeguard costs, in groups of up to ten replicas; takes a few minutes");
  command.add_flag("--full", choice.full, "measure every case; takes about an hour");
  add_result_file_options(command, a->files);
  command.add_option("--only", choice.pattern, "run only the cases whose names contain this; * matches any text");
  std::vector<std::string> names;
  for (const EngineDescriptor* engine : engines()) names.emplace_back(engine->name);
  command.add_option("--engine", a->engine, "custom cases: the engine").one_of(names);
  command.add_option("--replicas", choice.replicas, "custom cases: the numbers of replicas").comma_separated();
  command.add_option("--bundle", choice.bundles, "custom cases and --dir: commands in a call")
      .comma_separated()
      .range(1u, kMaxCommandsPerRequest - 1);
  command.add_option("--outstanding", choice.outstanding, "custom cases and --dir: total commands in flight")
      .comma_separated()
      .range(1, kMaxOutstanding);
  command.add_option("--payload", choice.payloads, "custom cases: bytes of names and ids in a command")
      .comma_separated()
      .range(bench::Workload::kMinPayload, bench::Workload::kMaxPayload);
  command.add_option("--round-trip-ms", choice.round_trips_ms, "custom cases: the round-trip time of every link")
      .comma_separated()
      .range(0, 1000);
  command.add_option("--loss", a->loss, "custom cases: the share of messages that every link loses, such as 1%");
  command
      .add_option("--term-ms", choice.terms_ms,
                  "custom cases: the terms of a primary; 0 turns rotation off. A window lasts for the longest term")
      .comma_separated()
      .range(0, 600000);
  command
      .add_option("--slow-primary-ms", choice.slow_primary_ms,
                  "custom cases: the first primary delays each proposal by this much; shows how long it leads")
      .range(1, 10000);
  command.add_option("--preload", choice.preload, "custom cases: make this many bookings first, which stay")
      .comma_separated()
      .range(0, 100'000'000);
  command.add_flag("--in-memory", choice.in_memory, "custom cases: keep stores in memory and sync nothing");
  command.add_option("--windows", a->windows, "how many windows to measure per case")
      .range(1, 1000)
      .show_default("5; 8 for bench alone");
  command.add_option("--window-ms", a->window_ms, "the length of a window")
      .range(50, 600000)
      .show_default("1000; 450 for bench alone, 800 with --dir");
  command.add_option("--warm-up-ms", a->warm_up_ms, "how long the load runs before it is measured")
      .range(0, 600000)
      .show_default("1000; 100 for bench alone, 200 with --dir");
  command.add_option("--open-loop", a->open_loop, "send this many commands a second, without waiting for answers")
      .range(1.0, 1e6);
  add_region_options(command, a->regions, "measure the latency with the leader in each region in turn");
  add_bench_result_commands(command, options);
  command.runs([&options, a] { return bench_command(options, *a); });
}

}  // namespace breakwater::cli
