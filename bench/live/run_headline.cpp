// `bench` alone. docs/performance.md explains the method.
#include <fmt/format.h>

#include <algorithm>
#include <csignal>
#include <future>

#include "app/admin/interrupts.hpp"
#include "bench/headline.hpp"
#include "bench/live/case_cluster.hpp"
#include "bench/live/group_meter.hpp"
#include "bench/live/measurements.hpp"

namespace breakwater {

namespace {

// A fresh group with its clients. It is suspended between its turns, because an idle group still takes some
// processor time. A replica does not count the ticks that it misses, so no timeout fires.
struct GroupInRound {
  GroupInRound(const ClusterDir& cluster, const BenchTiming& timing)
      : group(cluster), load(cluster, load_options({}, timing)), meter(group.cluster(), load, group.processes()) {
    signal_all(SIGSTOP);
  }
  void take_turn(bench::Measurement& measured, const BenchTiming& timing) {
    signal_all(SIGCONT);
    if (measured.bench_case.bundling) meter.measure(measured, timing);
    else measure_independent_clients(measured, timing);
    signal_all(SIGSTOP);
  }
  // They connect only now, so that their connections cost the other loads nothing.
  void measure_independent_clients(bench::Measurement& measured, const BenchTiming& timing) const {
    LoadOptions options = load_options(measured.bench_case, timing);
    options.workload.prefix = "I";
    BenchLoad independent(group.cluster(), options);
    GroupMeter(group.cluster(), independent, group.processes()).measure(measured, timing);
  }
  void signal_all(int number) const {
    for (const auto& [id, pid] : group.processes()) ::kill(pid, number);
  }

  LiveGroup group;
  BenchLoad load;
  GroupMeter meter;
};

// The order of the turns, by index in kHeadlineKinds. Raft and PBFT are neighbours, and so are most steps between them.
constexpr std::array<std::size_t, bench::kHeadlineKinds.size()> kTurnOrder = {1, 0, 4, 3, 2};

// Every group has the same history when its throughput is measured. The loads that only the curve needs come last.
std::vector<bench::BenchCase> turns_of(const bench::Kind& kind) {
  std::vector turns = {bench::kSingleCall.on(kind), bench::kBusyLoad.on(kind), bench::kIndependentLoad.on(kind)};
  if (kind != bench::kBaseline && kind != bench::kProduct) return turns;
  for (const std::uint32_t load : bench::kCurveLoads) {
    if (const bench::BenchCase point{.kind = kind, .outstanding = load}; !is_compared(point)) turns.push_back(point);
  }
  return turns;
}

std::vector<bench::Measurement> headline_cases() {
  std::vector<bench::Measurement> cases;
  for (const bench::Kind& kind : bench::kHeadlineKinds) {
    std::vector<bench::BenchCase> turns = turns_of(kind);
    std::ranges::sort(turns, {}, [](const bench::BenchCase& c) { return std::pair(c.bundling, c.outstanding); });
    for (const bench::BenchCase& turn : turns) cases.emplace_back().bench_case = turn;
  }
  return cases;
}

// The groups start side by side, because a Raft group waits a second for its first election.
std::vector<std::unique_ptr<GroupInRound>> start_groups(const std::filesystem::path& dir, const BenchTiming& timing) {
  const std::uint32_t desks = load_options(bench::kIndependentLoad.on({}), timing).clients;
  std::vector<ClusterDir> clusters;
  clusters.reserve(bench::kHeadlineKinds.size());
  for (const bench::Kind& kind : bench::kHeadlineKinds)
    clusters.push_back(make_bench_cluster({kind}, {desks}, dir / kind.name()));
  std::vector<std::future<std::unique_ptr<GroupInRound>>> starting;
  starting.reserve(clusters.size());
  for (const ClusterDir& cluster : clusters)
    starting.push_back(std::async(std::launch::async, [&] { return std::make_unique<GroupInRound>(cluster, timing); }));
  std::vector<std::unique_ptr<GroupInRound>> groups;
  groups.reserve(starting.size());
  for (auto& group : starting) groups.push_back(group.get());
  return groups;
}

// Returns `cases` with one more window each. Throws ExperimentFailed.
std::vector<bench::Measurement> with_round(std::vector<bench::Measurement> cases, bool is_reversed,
                                           const BenchTiming& timing, const std::filesystem::path& dir,
                                           const BenchProgress& progress) {
  const TemporaryDirectory temporary(dir);
  std::filesystem::create_directories(dir);
  progress("starting fresh groups");
  const auto groups = start_groups(dir, timing);
  auto order = kTurnOrder;
  if (is_reversed) std::ranges::reverse(order);
  for (bench::BenchCase wanted : turns_of(bench::kBaseline)) {
    BenchTiming turn = timing;
    turn.windows = 1;
    if (wanted.outstanding == 1) turn.window /= 2, turn.warm_up /= 2;
    if (!is_compared(wanted)) turn.window /= 3, turn.warm_up /= 2;
    for (const std::size_t i : order) {
      wanted.kind = bench::kHeadlineKinds[i];
      const auto measured = std::ranges::find(cases, wanted, &bench::Measurement::bench_case);
      if (measured == cases.end()) continue;
      progress(wanted.name());
      groups[i]->take_turn(*measured, turn);
    }
  }
  return cases;
}

}  // namespace

bench::Result measure_headline(const BenchTiming& timing, const BenchProgress& progress) {
  using Clock = std::chrono::steady_clock;
  const BenchSite site({bench::kBaseline.replicas, bench::kProduct.replicas}, progress);
  bench::Result result = site.new_result();
  std::vector<bench::Measurement> cases = headline_cases();
  std::string failure = "this machine is too slow or too noisy to finish a round in time";
  Clock::duration longest{};
  for (std::uint32_t round = 0; round < timing.windows && !was_interrupted(); ++round) {
    const Clock::time_point begun = Clock::now();
    if (begun + longest > timing.deadline) break;
    const auto of_round = [&](const std::string& step) {
      progress(fmt::format("round {} of {}: {} ...", round + 1, timing.windows, step));
    };
    try {
      cases = with_round(cases, round % 2 == 1, timing, site.dir() / "round", of_round);
    } catch (const ExperimentFailed& failed) {
      failure = failed.what();  // the other rounds still give an answer
    }
    longest = std::max(longest, Clock::now() - begun);
  }
  compare_engines(result, std::move(cases));
  if (!result.headline) result.ended_early = failure;
  if (was_interrupted()) result.ended_early = "interrupted";
  return result;
}

}  // namespace breakwater
