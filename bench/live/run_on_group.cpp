// `bench --dir`.
#include <fmt/format.h>

#include <algorithm>

#include "app/admin/interrupts.hpp"
#include "bench/headline.hpp"
#include "bench/live/group_meter.hpp"
#include "bench/live/measurements.hpp"

namespace breakwater {

namespace {

// The loads take turns, so that the growing state and the drift of the machines affect all alike.
void measure_in_turns(std::vector<bench::Measurement>& cases, GroupMeter& meter, const BenchTiming& timing,
                      const BenchProgress& progress) {
  BenchTiming turn = timing;
  turn.windows = 1;
  for (std::uint32_t round = 0; round < timing.windows; ++round) {
    for (bench::Measurement& measured : cases) {
      progress(fmt::format("round {} of {}: {} ...", round + 1, timing.windows,
                           measured.bench_case.name(timing.open_loop_per_s.value_or(0))));
      meter.measure(measured, turn);
      if (const bench::CheckedWindow& last = measured.windows.back(); last.window.unanswered > 0)
        throw ExperimentFailed(*last.invalid);
    }
  }
}

}  // namespace

bench::BenchCase case_of_group(const ClusterConfig& config) {
  const EngineDescriptor& engine = config.descriptor();
  const BenchSettings& settings = config.bench;
  return {.kind = {.engine = &engine,
                   .replicas = config.quorums().n,
                   .signed_votes = engine.signs && !settings.insecure_unsigned_votes,
                   .signed_requests = engine.signs ? !settings.insecure_unsigned_requests : settings.signed_requests},
          .durable = !settings.in_memory};
}

bench::Result measure_running_group(ClusterDir cluster, const std::vector<std::uint32_t>& outstanding,
                                    std::uint32_t bundle, const BenchTiming& timing, const BenchProgress& progress) {
  bench::Result result = BenchSite({}, progress).new_result();
  result.dir = cluster.dir.string();
  result.cleanup = kNothingToCleanUp;
  LoadOptions options = load_options({.bundle = bundle}, timing);
  options.workload = bench::Workload::with_unique_names("bench");
  options.idempotency_keys = false;
  std::vector<bench::Measurement> cases;
  std::optional<BenchLoad> load;
  try {
    progress("connecting ...");
    ask_and_follow_group(cluster, std::min<std::chrono::milliseconds>(timing.timeout, std::chrono::seconds(2)), false);
    for (const std::uint32_t commands : std::set(outstanding.begin(), outstanding.end())) {
      bench::BenchCase& bench_case = cases.emplace_back().bench_case = case_of_group(cluster.config);
      bench_case.bundle = bundle;
      bench_case.outstanding = commands;
      bench_case.payload_bytes = options.workload.payload_bytes;
    }
    GroupMeter meter(cluster, load.emplace(cluster, options));
    measure_in_turns(cases, meter, timing, progress);
  } catch (const ExperimentFailed& failed) {
    result.ended_early = failed.what();
  } catch (const UserError& error) {
    if (!load) throw;
    result.ended_early = error.what();  // the user must still learn what stays
  }
  progress("closing the voyages ...");
  if (was_interrupted()) exit_on_next_interrupt();
  if (load) result.cleanup = load->clean_up(timing.timeout);
  for (bench::Measurement& measured : cases) {
    if (measured.windows.empty()) continue;
    if (!timing.open_loop_per_s) result.curve.push_back(curve_point_of(measured));
    result.cases.push_back(summarize(std::move(measured), result.calibration));
  }
  return result;
}

}  // namespace breakwater
