// Declares the options of `bench`, refuses combinations that cannot be measured, and plans the run.
#include "cli/lab/bench_options.hpp"

#include <fmt/ranges.h>

#include <bit>
#include <ranges>

#include "bench/headline.hpp"
#include "bench/live/case_cluster.hpp"
#include "cli/replica_arguments.hpp"
#include "core/text/printable.hpp"
#include "core/text/whole_number.hpp"
#include "lab/adversary/strategies.hpp"
#include "net/codec/client.hpp"

namespace breakwater::cli {

namespace {

using bench::ParameterGrid;

constexpr std::uint32_t kMaxOutstanding = 4096, kMaxRate = 1'000'000, kMaxRoundTripMs = 1000;

// For each quantity that --vary can vary: its limits and its default values. The table is in the order of bench::Axis.
struct AxisOption {
  ParameterGrid::Values ParameterGrid::* values;
  std::string_view same_as;  // the option that sets those values too
  std::uint32_t low, high;
  ParameterGrid::Values defaults;
};
const AxisOption kAxisOptions[] = {
    {&ParameterGrid::rates,
     "--open-loop",
     1,
     kMaxRate,
     {500, 1500, 3000, 6000, 10'000, 14'000, 20'000, 28'000, 40'000, 56'000, 80'000, 120'000, 180'000, 270'000, 400'000,
      600'000}},
    {&ParameterGrid::replicas, "--replicas", 1, kMaxReplicas, {1, 2, 3, 4}},
    {&ParameterGrid::round_trips_ms, "--round-trip-ms", 0, kMaxRoundTripMs, {0, 10, 20, 50, 100}},
    {&ParameterGrid::payloads,
     "--payload",
     bench::Workload::kMinPayload,
     bench::Workload::kMaxPayload,
     {16, 64, 256, 1024, 3000}}};

const EngineDescriptor& subject_of(const ParameterGrid& grid) {
  return *(grid.engine ? grid.engine : bench::kProduct.engine);
}

// Reads the value of --vary, such as "f" or "f=1,2,4".
void add_axis(ParameterGrid& grid, const std::string& text) {
  const std::string name = text.substr(0, text.find('='));
  const auto axis = std::ranges::find(bench::kAxisNames, name);
  const auto wrong = [&](const std::string& fix) { return user_error("--vary {}: {}", printable(text), fix); };
  if (axis == bench::kAxisNames.end())
    throw wrong(fmt::format("choose from {}; you may add the values to measure, as in f=1,2,4",
                            fmt::join(bench::kAxisNames, ", ")));
  const AxisOption& option = kAxisOptions[axis - bench::kAxisNames.begin()];
  ParameterGrid::Values& values = grid.*option.values;
  if (!values.empty()) throw wrong(fmt::format("{} sets that too; leave one of them out", option.same_as));

  if (name == text) values = option.defaults;
  const std::string_view list = std::string_view(text).substr(std::min(text.size(), name.size() + 1));
  for (const auto part : std::views::split(list, ',')) {
    const std::optional<std::uint64_t> value = whole_number(std::string_view(part.begin(), part.end()));
    if (!value || *value < option.low || *value > option.high)
      throw wrong(fmt::format("give whole numbers from {} to {}, with commas", option.low, option.high));
    values.push_back(static_cast<std::uint32_t>(*value));
  }
  if (std::set(values.begin(), values.end()).size() < 2) throw wrong("a curve needs at least two points");
  if (!grid.axis()) throw wrong("a curve has one axis; give each other option one value");

  if (option.values != &ParameterGrid::replicas) return;
  for (std::uint32_t& value : values) value = bench::replicas_for(subject_of(grid), value);
  if (std::ranges::max(values) > kMaxReplicas)
    throw wrong(fmt::format("a group has at most {} replicas; give f up to {}", kMaxReplicas,
                            subject_of(grid).quorums(kMaxReplicas).f));
}

bench::Fault parse_fault(const std::string& text, const EngineDescriptor& engine) {
  const auto [replica, strategy] = split_byzantine(text);
  const bench::Fault fault{strategy, replica == "backup" || replica == "follower"};
  if (!fault.strikes_backup && !replica.empty() && replica != "primary" && replica != "leader") {
    throw user_error("--fault {0}={1}: any replica may lead; write primary={1} or backup={1}", printable(replica),
                     printable(strategy));
  }
  if (fault.is_possible_under(engine)) return fault;
  throw user_error("--fault: {}; or give crash", adversary::parse_strategy(strategy, engine.name).error());
}

// Returns the names of the options that the user gave and that choose what is measured.
std::set<std::string_view> given_options(Subcommand command) {
  std::set<std::string_view> given;
  for (const char* name : {"--dir", "--suite", "--full", "--only", "--engine", "--control", "--vary", "--fault",
                           "--regions", "--replicas", "--bundle", "--outstanding", "--open-loop", "--payload",
                           "--round-trip-ms", "--loss", "--term-ms", "--preload", "--in-memory"}) {
    if (command.was_given(name)) given.insert(name);
  }
  return given;
}

void check_combination(const std::set<std::string_view>& given) {
  using Names = std::set<std::string_view>;
  // The first option of a row may be combined only with the options that the row lists.
  const std::pair<std::string_view, Names> kCompanions[] = {
      {"--suite", {"--engine", "--only"}},
      {"--full", {"--engine", "--only"}},
      {"--dir", {"--vary", "--regions", "--bundle", "--outstanding", "--open-loop"}},
      {"--regions", {"--dir", "--engine", "--replicas", "--outstanding", "--open-loop"}},
      {"--fault",
       {"--engine", "--replicas", "--bundle", "--outstanding", "--open-loop", "--payload", "--round-trip-ms", "--loss",
        "--term-ms", "--preload", "--only"}}};
  for (const auto& [option, companions] : kCompanions) {
    for (const std::string_view other : given) {
      if (given.contains(option) && other != option && !companions.contains(other))
        throw user_error("{} does not work with {}; leave one of them out", other, option);
    }
  }
}

void check_case(const bench::BenchCase& c) {
  const EngineDescriptor& engine = *c.kind.engine;
  if (c.round_trip_ms % 2 != 0)
    throw user_error("a round trip of {} ms is not possible; give --round-trip-ms and --vary even numbers",
                     c.round_trip_ms);
  if (c.term_ms > 0u && c.term_ms < 500u)
    throw user_error("--term-ms {}: give at least 500, or 0 for no rotation", *c.term_ms);
  if (c.loss_ppm == LinkFault::kAllLost) throw UserError("--loss: nothing would arrive; give a share such as 1%");
  if (std::size_t{c.bundle} * c.payload_bytes > kMaxRequestBodyBytes / 2)  // see Client::send()
    throw UserError(c.name() + ": the call would be too large; lower --bundle or --payload");

  if (!c.fault) return;
  if (!bench::Workload{c.payload_bytes}.makes_bookings())
    throw user_error("--fault needs bookings; give --payload at most {}", bench::Workload::kMaxBookingPayload);
  const auto strategy = adversary::parse_strategy(c.fault->strategy, engine.name);
  if (!strategy) return;
  const auto wrong = [&](const std::string& fix) { return user_error("--fault {}: {}", c.fault->strategy, fix); };
  if (strategy->options.contains("from")) throw wrong("the fault comes in the middle of the run; leave out from=");
  if (strategy->options.contains("with") && std::bit_width(*strategy->own_option) > c.kind.replicas)
    throw wrong(fmt::format("name replicas from 0 to {}", c.kind.replicas - 1));
  if (strategy->options.contains("client") &&
      (strategy->own_option < 1u || strategy->own_option > LoadOptions::kDefaultClients))
    throw wrong(fmt::format("the load comes from desk-1 to desk-{}; name one of them", LoadOptions::kDefaultClients));
}

// An engine with a smaller group than the default engine's uses the first regions of --place. So the same --place works
// with either --engine.
void add_regions(ParameterGrid& grid, const RegionOptions& regions) {
  grid.matrix = bench::read_region_matrix(regions.file);
  const std::uint32_t needed = grid.running            ? grid.running->replicas
                               : grid.replicas.empty() ? subject_of(grid).min_replicas
                                                       : grid.replicas.front();
  const bool has_spare = !grid.running && grid.replicas.empty() && needed < bench::kProduct.replicas &&
                         regions.by_replica.size() == bench::kProduct.replicas;
  const std::string why =
      fmt::format("{} has {} replicas", grid.running ? "the group" : subject_of(grid).title, needed);
  grid.placement = regions.placement(*grid.matrix, has_spare ? bench::kProduct.replicas : needed, why);
  if (grid.outstanding.empty() && grid.rates.empty()) grid.outstanding = {1};
}

// Applies --dir. If the user names no load, the running group is measured with 1, 16, 64 and 256 calls in flight.
void add_running_group(ParameterGrid& grid, const ClusterConfig& config, bool has_regions) {
  if (!grid.replicas.empty() || !grid.round_trips_ms.empty() || !grid.payloads.empty())
    throw UserError("--vary: with --dir, only the load can vary; give --vary load, or leave out --dir");
  if (grid.bundles.size() > 1) throw UserError("--dir measures one group: give --bundle one value");
  const bench::BenchCase group = case_of_group(config);
  grid.running = group.kind;
  grid.in_memory = !group.durable;
  if (has_regions || !grid.outstanding.empty() || !grid.rates.empty()) return;
  for (const std::uint32_t calls : {1, 16, 64, 256})
    grid.outstanding.push_back(std::min(calls * (grid.bundles.empty() ? 1 : grid.bundles.front()), kMaxOutstanding));
}

ParameterGrid grid_of(const BenchOptions& a, const std::optional<ClusterDir>& running) {
  ParameterGrid grid = a.grid;
  grid.engine = a.engine ? find_engine(*a.engine) : nullptr;
  const EngineDescriptor& engine = subject_of(grid);
  for (const std::uint32_t replicas : grid.replicas) {
    if (replicas >= engine.min_replicas && replicas <= kMaxReplicas) continue;
    throw user_error("--replicas {}: a {} group has {} to {} replicas{}", replicas, engine.name, engine.min_replicas,
                     kMaxReplicas, a.engine ? "" : "; --engine chooses another engine");
  }
  if (!grid.terms_ms.empty() && !bench::GroupKind{&engine}.has_primary_terms())
    throw user_error("--term-ms is for {}; leave out --engine or --term-ms", bench::kProduct.engine->title);

  if (a.loss) grid.loss_ppm = parse_loss(*a.loss);
  if (a.vary) add_axis(grid, *a.vary);
  if (a.fault) grid.fault = parse_fault(*a.fault, engine);
  if (running) add_running_group(grid, running->config, a.regions.are_given());
  if (a.regions.are_given()) add_regions(grid, a.regions);

  if (!grid.rates.empty() && !grid.outstanding.empty())
    throw UserError(
        "an open loop does not limit the commands in flight; leave out --outstanding, or --open-loop or --vary");
  if (a.timeline_ms && !grid.fault) throw UserError("--timeline-ms needs a fault; add --fault, or leave it out");
  if (a.p99_ms && grid.rates.size() < 2) throw UserError("--p99-ms needs a curve; add --vary load, or leave it out");
  for (const auto& [name, values] : {std::pair("--replicas", grid.replicas),
                                     {"--outstanding", grid.outstanding},
                                     {"--open-loop", grid.rates},
                                     {"--bundle", grid.bundles},
                                     {"--payload", grid.payloads},
                                     {"--round-trip-ms", grid.round_trips_ms},
                                     {"--term-ms", grid.terms_ms},
                                     {"--preload", grid.preload}}) {
    if (values.size() > 1 && (grid.fault || grid.matrix))
      throw user_error("with {}, give {} one value", grid.fault ? "--fault" : "--regions", name);
  }
  return grid;
}

// Chooses the durations. A run's points (the loads that it measures) share 140 seconds, but each gets at least 8.
BenchTiming timing_of(const BenchOptions& a, const BenchRun& run, const GlobalOptions& options) {
  using namespace std::chrono_literals;
  using Ms = std::chrono::milliseconds;
  BenchTiming timing{.rounds = a.windows};
  timing.per_point = std::clamp<Ms>(Ms(140s) / std::ssize(run.plan.points), 8s, timing.per_point);
  const std::vector<bench::BenchCase>& cases = run.plan.points.front().cases;
  const bench::BenchCase& any = cases.front();
  if (any.is_open_loop()) timing.window = 400ms, timing.warm_up = 100ms;  // a backlog takes time to build up
  if (run.running) timing.per_point = 6s, timing.timeout = options.timeout_or(20);

  if (a.window_ms) timing.window = Ms(*a.window_ms);
  if (a.warm_up_ms) timing.first_warm_up = timing.warm_up = Ms(*a.warm_up_ms);
  if (a.timeline_ms) timing.timeline = Ms(*a.timeline_ms);
  if (any.fault) timing.per_point = std::ssize(cases) * (timing.timeline + 8s), timing.timeout = 10s;
  return timing;
}

}  // namespace

BenchRun BenchOptions::checked_run(Subcommand command, const GlobalOptions& options) const {
  const std::set<std::string_view> given = given_options(command);
  check_combination(given);
  BenchRun run;
  if (!options.dir.empty()) run.running = open_cluster(options.cluster());

  // If --only is the only option, it chooses among the cases of --full.
  const ParameterGrid chosen = grid_of(*this, run.running);
  const bool is_full = full || given == std::set<std::string_view>{"--only"};
  std::vector<ParameterGrid> runs = is_full ? bench::full_runs() : suite ? bench::suite_runs() : std::vector{chosen};
  for (ParameterGrid& each : runs) each.engine = chosen.engine;
  run.plan = bench::plan_of(runs, only.value_or(""));
  if (run.plan.points.empty()) {
    const bench::Plan all = bench::plan_of(runs);
    if (all.points.empty()) throw UserError("--outstanding counts commands: it must not be less than --bundle");
    throw user_error("--only {}: no case has that in its name; an example of a name is '{}'", printable(*only),
                     all.points.front().cases.back().name());
  }

  for (const bench::Point& point : run.plan.points) std::ranges::for_each(point.cases, check_case);
  const EngineDescriptor& last = *run.plan.points.front().cases.back().kind.engine;
  if (chosen.fault && !chosen.fault->is_possible_under(last))
    throw user_error("--only leaves only {}, which has no such strategy; leave --only out", last.title);
  run.timing = timing_of(*this, run, options);
  run.ends_when_saturated = vary == "load";
  return run;
}

double BenchOptions::p99_bound_ms(const BenchRun& run) const {
  return p99_ms.value_or(100 + 3 * run.plan.points.front().cases.front().round_trip_ms);
}

void add_bench_options(Subcommand command, BenchOptions& a) {
  ParameterGrid& grid = a.grid;
  const auto add_list = [&](const char* name, ParameterGrid::Values& values, const char* help) {
    return command.add_option(name, values, help).comma_separated();
  };

  command.add_option("--vary", a.vary,
                     "measure a curve over one quantity: load, f (faults tolerated), distance (round-trip time) or "
                     "size (of a command); you may add its values, as in f=1,2,4");
  command.add_option("--fault", a.fault,
                     "in the middle of the run, make the leader crash ('crash') or play a "
                     "strategy from 'fault list'; backup=STRATEGY does that to a backup");
  add_result_file_options(command, a.files);
  command.add_flag(
      "--suite", a.suite,
      "measure what each kind of signature and the disk cost, and groups of up to ten replicas; takes a few minutes");
  command.add_flag("--full", a.full, "measure every combination of group and load; takes about half an hour");
  command.add_option("--only", a.only,
                     "measure only the cases whose names contain this text; * matches anything; without other options, "
                     "it chooses among the cases of --full");
  std::vector<std::string> names;
  for (const EngineDescriptor* engine : engines()) names.emplace_back(engine->name);
  command.add_option("--engine", a.engine, "measure only this engine; if it signs, also without its signatures")
      .one_of(names);
  command.add_flag("--control", grid.has_control,
                   "compare two identical groups, to see whether the confidence intervals hold on this machine");

  add_list("--replicas", grid.replicas,
           "the group sizes to measure; without --engine, the other engine's group tolerates as many faults");
  add_list("--outstanding", grid.outstanding, "how many commands are in flight at once, from all clients together")
      .range(1, kMaxOutstanding);
  add_list("--open-loop", grid.rates, "send this many commands a second, without waiting for answers")
      .range(1, kMaxRate);
  add_list("--bundle", grid.bundles, "how many commands a client sends in one call")
      .range(1u, kMaxCommandsPerRequest - 1);
  add_list("--payload", grid.payloads, "how many bytes of names and ids each command carries")
      .range(bench::Workload::kMinPayload, bench::Workload::kMaxPayload);
  add_list("--round-trip-ms", grid.round_trips_ms, "the round-trip time of every link").range(0, kMaxRoundTripMs);
  command.add_option("--loss", a.loss, "the share of messages that every link loses, such as 1%");
  add_list("--term-ms", grid.terms_ms,
           "how long a primary leads before it hands over to the next; 0 turns this rotation off")
      .range(0, 600000);
  add_list("--preload", grid.preload, "make this many bookings before measuring, to start from a large state")
      .range(0, 100'000'000);
  command.add_flag("--in-memory", grid.in_memory, "keep stores in memory and sync nothing");
  add_region_options(command, a.regions, "measure the latency with the leader in each region in turn");

  command.add_option("--windows", a.windows, "the number of rounds; each measures every case for one window")
      .range(1, 1000)
      .show_default("as many as fit");
  command.add_option("--window-ms", a.window_ms, "how long one measurement lasts; at least four calls in a row")
      .range(50, 600000)
      .show_default("100; 400 in an open loop");
  command.add_option("--warm-up-ms", a.warm_up_ms, "how long the load runs before each window")
      .range(0, 600000)
      .show_default("300 at first; later, until as many calls are answered as are in flight, or 100 in an open loop");
  command.add_option("--timeline-ms", a.timeline_ms, "with --fault: how long each group runs, fault included")
      .range(200, 600000)
      .show_default("16000");
  command.add_option("--p99-ms", a.p99_ms, "with --vary load: find the highest rate whose p99 latency is below this")
      .range(1, 600000)
      .show_default("100, plus three round trips");
}

}  // namespace breakwater::cli
