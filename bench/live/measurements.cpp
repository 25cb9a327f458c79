#include "bench/live/measurements.hpp"

#include <fmt/format.h>

#include <cstdlib>

#include "app/admin/interrupts.hpp"
#include "app/admin/progress.hpp"
#include "app/node/os/scheduling.hpp"

namespace breakwater {

namespace {

// Many systems keep /tmp in memory, where a synced transaction costs nothing.
std::filesystem::path make_bench_directory() {
  if (!is_on_a_disk("/tmp") && is_on_a_disk("/var/tmp")) ::setenv("TMPDIR", "/var/tmp", /*replace=*/0);
  return make_temporary_directory("bench");
}

}  // namespace

BenchSite::BenchSite(std::vector<std::uint32_t> group_sizes, const BenchProgress& progress)
    : group_sizes_(std::move(group_sizes)), progress_(progress), directory_(make_bench_directory()) {}

// A floor is the best that the machine can do. So this avoids the replicas' scheduling class, in which a finished
// commit waits for other busy processes.
bench::Calibration BenchSite::calibrate() const {
  progress_("calibrating ...");
  prefer_latency();
  auto calibration = bench::calibrate(dir(), group_sizes_);
  prefer_throughput();
  return calibration;
}

bench::Result BenchSite::new_result() const {
  bench::Result result;
  result.provenance = bench::provenance_now();
  result.calibration = calibrate();
  return result;
}

bench::Result measure_cases(const std::vector<bench::BenchCase>& cases, const BenchTiming& timing,
                            const BenchProgress& progress) {
  std::vector<std::uint32_t> sizes;
  sizes.reserve(cases.size());
  for (const bench::BenchCase& bench_case : cases) sizes.push_back(bench_case.kind.replicas);
  const BenchSite site(std::move(sizes), progress);
  bench::Result result = site.new_result();
  std::vector<bench::Measurement> measured;
  try {
    const auto begun = std::chrono::steady_clock::now();
    const std::string unit = cases.size() == 1 ? "case" : "cases";
    for (std::size_t i = 0; i < cases.size() && !was_interrupted(); ++i) {
      progress(fmt::format("{}; {} ...", progress_text(i, cases.size(), unit, std::chrono::steady_clock::now() - begun),
                           cases[i].name(timing.open_loop_per_s.value_or(0))));
      measured.push_back(measure_case(cases[i], timing, site.dir() / std::to_string(i)));
    }
  } catch (const ExperimentFailed& failed) {
    result.ended_early = failed.what();
  }
  if (was_interrupted()) result.ended_early = "interrupted";
  if (result.ended_early.empty()) result.calibration.improve(site.calibrate());
  for (bench::Measurement& m : measured) result.cases.push_back(summarize(std::move(m), result.calibration));
  return result;
}

}  // namespace breakwater
