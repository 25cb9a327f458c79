#include "bench/live/run_plan.hpp"

#include <fmt/format.h>

#include "app/admin/interrupts.hpp"
#include "app/admin/process/live_group.hpp"
#include "app/admin/progress.hpp"
#include "app/admin/temporary_directory.hpp"
#include "app/node/os/scheduling.hpp"

namespace breakwater {

namespace {

class PlanRun {
 public:
  PlanRun(const BenchPlan& plan, const BenchTiming& timing, const std::function<void(const std::string&)>& progress)
      : plan_(plan), timing_(timing), progress_(progress) {}

  BenchFindings run() {
    findings_.calibration = calibrated(1);
    try {
      measure_cases();
      measure_attacks();
    } catch (const ExperimentFailed& failed) {
      findings_.ended_early = failed.what();
    }
    if (was_interrupted()) findings_.ended_early = "interrupted";
    // Attacks have no floors, so they do not need a second calibration.
    if (findings_.ended_early.empty() && !plan_.cases.empty()) findings_.calibration.improve(calibrated(2));
    for (bench::Measurement& m : measured_) findings_.cases.push_back(summarize(std::move(m), findings_.calibration));
    return std::move(findings_);
  }

 private:
  // A floor is the best that the machine can do. So this avoids the replicas' scheduling class, in which a finished
  // commit waits for other busy processes.
  bench::Calibration calibrated(int time) const {
    progress_(fmt::format("calibrating, {} of 2 ...", time));
    std::vector<std::uint32_t> sizes;
    sizes.reserve(plan_.cases.size() + 1);
    for (const bench::BenchCase& bench_case : plan_.cases) sizes.push_back(bench_case.kind.replicas);
    if (!plan_.attacks.empty()) sizes.push_back(plan_.attacked.kind.replicas);
    prefer_latency();
    auto calibration = bench::calibrate(place_.path(), sizes);
    prefer_throughput();
    if (!calibration) throw UserError(calibration.error());
    return std::move(*calibration);
  }

  void measure_cases() {
    const auto begun = std::chrono::steady_clock::now();
    for (std::size_t i = 0; i < plan_.cases.size() && !was_interrupted(); ++i) {
      progress_(fmt::format("{}; {} ...",
                            progress_text(i, plan_.cases.size(), "cases", std::chrono::steady_clock::now() - begun),
                            plan_.cases[i].name(timing_.open_loop_per_s.value_or(0))));
      measured_.push_back(measure_case(plan_.cases[i], timing_, place_.path() / std::to_string(i)));
    }
  }

  void measure_attacks() {
    if (plan_.attacks.empty() || was_interrupted()) return;
    findings_.attacks = bench::AttackReport{plan_.attacked, timing_.open_loop_per_s.value_or(0), {}};
    const auto begun = std::chrono::steady_clock::now();
    for (std::size_t i = 0; i < plan_.attacks.size() && !was_interrupted(); ++i) {
      const bench::Attack& attack = plan_.attacks[i];
      const bench::BenchCase group = bench::group_under(attack, plan_.attacked);
      const std::string name(attack.name);
      progress_(fmt::format("{}; {} ...",
                            progress_text(i, plan_.attacks.size(), "attacks", std::chrono::steady_clock::now() - begun),
                            name));
      // Each attack gets its own baseline, because the speed of a shared machine changes within minutes.
      const bench::FaultFree fault_free = measure_fault_free(group, timing_.at(group), place_.path() / "no-fault");
      findings_.attacks->results.push_back(
          measure_attack(attack, group, timing_.at(group), fault_free, place_.path() / name));
    }
  }

  const BenchPlan& plan_;
  const BenchTiming& timing_;
  const std::function<void(const std::string&)>& progress_;
  const TemporaryDirectory place_{make_temporary_directory("bench")};  // holds the cluster directories
  std::vector<bench::Measurement> measured_;
  BenchFindings findings_;
};

}  // namespace

BenchFindings measure_plan(const BenchPlan& plan, const BenchTiming& timing,
                           const std::function<void(const std::string&)>& progress) {
  return PlanRun(plan, timing, progress).run();
}

}  // namespace breakwater
