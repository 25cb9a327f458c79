#include "bench/live/run_plan.hpp"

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

void measure_attacks(bench::Result& result, const BenchPlan& plan, const BenchTiming& timing, const BenchSite& site,
                     const BenchProgress& progress) {
  result.attacks = bench::AttackReport{plan.attacked, timing.open_loop_per_s.value_or(0), {}};
  const auto begun = std::chrono::steady_clock::now();
  for (std::size_t i = 0; i < plan.attacks.size() && !was_interrupted(); ++i) {
    const bench::Attack& attack = plan.attacks[i];
    const bench::BenchCase group = bench::group_under(attack, plan.attacked);
    const std::string name(attack.name);
    const std::string unit = plan.attacks.size() == 1 ? "attack" : "attacks";
    progress(fmt::format("{}; {} ...",
                         progress_text(i, plan.attacks.size(), unit, std::chrono::steady_clock::now() - begun), name));
    result.attacks->results.push_back(
        bench::decisive_result([&] { return measure_attack(attack, group, timing.at(group), site.dir() / name); }));
  }
}

}  // namespace

BenchSite::BenchSite(std::vector<std::uint32_t> group_sizes, const BenchProgress& progress)
    : group_sizes_(std::move(group_sizes)), progress_(progress), place_(make_bench_directory()) {}

// A floor is the best that the machine can do. So this avoids the replicas' scheduling class, in which a finished
// commit waits for other busy processes.
bench::Calibration BenchSite::calibrate() const {
  progress_("calibrating ...");
  prefer_latency();
  auto calibration = bench::calibrate(dir(), group_sizes_);
  prefer_throughput();
  if (!calibration) throw UserError(calibration.error());
  return std::move(*calibration);
}

bench::Result BenchSite::new_result() const {
  bench::Result result;
  result.provenance = bench::provenance_now();
  result.calibration = calibrate();
  return result;
}

bench::Result measure_plan(const BenchPlan& plan, const BenchTiming& timing, const BenchProgress& progress) {
  std::vector<std::uint32_t> sizes;
  sizes.reserve(plan.cases.size() + 1);
  for (const bench::BenchCase& bench_case : plan.cases) sizes.push_back(bench_case.kind.replicas);
  if (!plan.attacks.empty()) sizes.push_back(plan.attacked.kind.replicas);
  const BenchSite site(std::move(sizes), progress);
  bench::Result result = site.new_result();
  std::vector<bench::Measurement> measured;
  try {
    const auto begun = std::chrono::steady_clock::now();
    const std::string unit = plan.cases.size() == 1 ? "case" : "cases";
    for (std::size_t i = 0; i < plan.cases.size() && !was_interrupted(); ++i) {
      progress(fmt::format("{}; {} ...",
                           progress_text(i, plan.cases.size(), unit, std::chrono::steady_clock::now() - begun),
                           plan.cases[i].name(timing.open_loop_per_s.value_or(0))));
      measured.push_back(measure_case(plan.cases[i], timing, site.dir() / std::to_string(i)));
    }
    if (!plan.attacks.empty() && !was_interrupted()) measure_attacks(result, plan, timing, site, progress);
  } catch (const ExperimentFailed& failed) {
    result.ended_early = failed.what();
  }
  if (was_interrupted()) result.ended_early = "interrupted";
  // Attacks have no floors, so they do not need a second calibration.
  if (result.ended_early.empty() && !plan.cases.empty()) result.calibration.improve(site.calibrate());
  for (bench::Measurement& m : measured) result.cases.push_back(summarize(std::move(m), result.calibration));
  return result;
}

}  // namespace breakwater
