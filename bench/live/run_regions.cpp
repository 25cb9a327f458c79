// `bench --regions`: latency by the leader's region.
#include <fmt/format.h>

#include <algorithm>
#include <cmath>

#include "app/admin/interrupts.hpp"
#include "bench/live/case_cluster.hpp"
#include "bench/live/group_meter.hpp"
#include "bench/live/measurements.hpp"
#include "bench/live/region_links.hpp"

namespace breakwater {

namespace {

constexpr auto kPlacingTimeout = std::chrono::seconds(10);

// Returns the report of the replica that leads the latest view or term.
StatusReport leader_report(const ClusterDir& cluster) {
  std::optional<StatusReport> leader;
  const auto has_leader = [&] {
    for (const auto& [id, report] : ask_group(cluster, std::chrono::seconds(2), false).reports) {
      if (report.role == cluster.config.descriptor().leading_role && (!leader || report.view > leader->view))
        leader = report;
    }
    return leader.has_value();
  };
  wait_for(has_leader, 3 * kPlacingTimeout, "a leader");
  return *leader;
}

class RegionRun {
 public:
  RegionRun(const bench::RegionMatrix& matrix, const BenchTiming& timing, const BenchProgress& progress,
            bench::Result& result)
      : matrix_(matrix), timing_(timing), progress_(progress), result_(result) {}

  void measure(const PlacedGroup& group, const ClusterDir& cluster, GroupMeter& meter) {
    const std::vector<std::string>& regions = group.placement.replicas;
    for (auto region = regions.begin(); region != regions.end(); ++region) {
      if (std::find(regions.begin(), region, *region) != region) continue;
      progress_(fmt::format("{}, region {} of {}: the leader is in {} ...", group.bench_case.kind.name(),
                            region - regions.begin() + 1, regions.size(), *region));
      measure_one(group.bench_case, group.placement.rotated(region - regions.begin()), cluster, meter);
    }
  }

 private:
  void measure_one(const bench::BenchCase& bench_case, const bench::Placement& placement, const ClusterDir& cluster,
                   GroupMeter& meter) {
    const StatusReport leader = leader_report(cluster);
    std::vector<ReplicaId> ids = cluster.quorums().ids();
    std::ranges::rotate(ids, std::ranges::find(ids, leader.replica));
    const bench::Delays delays = delays_of(matrix_, placement);
    if (!send_link_faults(cluster, region_links(ids, delays), kPlacingTimeout).empty())
      throw ExperimentFailed("a replica did not confirm the delays of its links in time");

    bench::Measurement measured;
    measured.bench_case = bench_case;
    measured.placement = placement;
    measured.bound_ms = latency_bound_ms(*bench_case.kind.engine, delays);
    // Each window must hold some answers, and the group and its clients need a while to notice the distance.
    const std::chrono::milliseconds calls(std::llround(3 * measured.bound_ms));
    BenchTiming timing = timing_;
    timing.window = std::max(timing.window, calls);
    timing.warm_up = std::max(timing.warm_up, calls);
    meter.measure(measured, timing);
    for (auto& [window, invalid] : measured.windows) {
      if (window.last_view > leader.view.value) invalid = "the leader changed, and may be in another region";
    }
    bench::CaseResult& summary = result_.cases.emplace_back(summarize(std::move(measured), result_.calibration));
    summary.floor.latency_us += 1000 * summary.bound_ms;
  }

  const bench::RegionMatrix& matrix_;
  const BenchTiming& timing_;
  const BenchProgress& progress_;
  bench::Result& result_;
};

void measure_fresh_group(RegionRun& run, const PlacedGroup& placed, const BenchTiming& timing,
                         const std::filesystem::path& dir) {
  const TemporaryDirectory temporary(dir);
  bench::BenchCase without_rotation = placed.bench_case;  // the leader must stay in its region
  without_rotation.term_ms = 0;
  const LiveGroup group(make_bench_cluster(without_rotation, {BenchLoad::kClients, true}, dir));
  BenchLoad load(group.cluster(), load_options(placed.bench_case, timing));
  GroupMeter meter(group.cluster(), load, group.processes());
  run.measure(placed, group.cluster(), meter);
}

void measure_on_running_group(RegionRun& run, const PlacedGroup& placed, const BenchTiming& timing,
                              const ClusterDir& cluster, bench::Result& result) {
  result.dir = cluster.dir.string();
  result.cleanup = "Nothing was booked, and the links are normal.";
  set_links(cluster, {}, kPlacingTimeout);  // fails without fault injection, before anything is booked
  LoadOptions options = load_options(placed.bench_case, timing);
  options.workload = bench::Workload::with_unique_names("bench");
  options.idempotency_keys = false;
  BenchLoad load(cluster, options);
  try {
    GroupMeter meter(cluster, load);
    run.measure(placed, cluster, meter);
  } catch (const std::runtime_error& error) {
    result.ended_early = error.what();  // the user must still learn what stays
  }
  if (was_interrupted()) exit_on_next_interrupt();
  std::string links = " Some links may still be slow; heal them with: " + command_for(cluster.dir, "links");
  try {
    if (set_links(cluster, {}, kPlacingTimeout).empty()) links = " All links are normal again.";
  } catch (const UserError& error) {
    result.ended_early = error.what();
  }
  result.cleanup = load.clean_up(timing.timeout) + links;
}

}  // namespace

bench::Result measure_regions(const bench::RegionMatrix& matrix, const std::vector<PlacedGroup>& groups,
                              const std::optional<ClusterDir>& running, const BenchTiming& timing,
                              const BenchProgress& progress) {
  std::vector<std::uint32_t> sizes;
  for (const PlacedGroup& group : groups) {
    if (!running) sizes.push_back(group.bench_case.kind.replicas);
  }
  const BenchSite site(std::move(sizes), progress);
  bench::Result result = site.new_result();
  RegionRun run(matrix, timing, progress, result);
  try {
    for (const PlacedGroup& group : groups) {
      progress(fmt::format("{}: connecting ...", group.bench_case.kind.name()));
      if (running) measure_on_running_group(run, group, timing, *running, result);
      else measure_fresh_group(run, group, timing, site.dir() / "group");
    }
  } catch (const ExperimentFailed& failed) {
    result.ended_early = failed.what();
  }
  return result;
}

}  // namespace breakwater
