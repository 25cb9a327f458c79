#include "bench/live/measured_group.hpp"

#include <fmt/format.h>

#include <cmath>

#include "admin/progress.hpp"
#include "bench/live/case_cluster.hpp"
#include "core/text/printable.hpp"
#include "lab/live/fault_commands.hpp"

namespace breakwater {

namespace {

std::chrono::milliseconds round_trip_of(const bench::BenchCase& bench_case) {
  return std::chrono::milliseconds(bench_case.round_trip_ms + std::llround(bench_case.region_bound_ms() / 2));
}

LoadOptions load_options(const bench::BenchCase& bench_case, const BenchTiming& timing) {
  // Ramp up over slow links: calls that begin together stay together and queue at every step, unlike real ones.
  return {.workload = {bench_case.payload_bytes},
          .bundle = bench_case.bundle,
          .bundling = bench_case.bundling,
          .may_get_lies = bench_case.fault.has_value(),
          .clients = bench_case.bundling ? LoadOptions::kDefaultClients : bench::kUnbundledClients,
          .timeout = timing.timeout,
          .ramp_up = std::chrono::milliseconds(8 * bench_case.round_trip_ms)};
}

// Fills the group with `bookings` bookings, or up to a few thousand more.
void preload_bookings(const ClusterDir& cluster, std::uint32_t bookings) {
  constexpr std::uint32_t kBundle = 64, kCalls = 32;
  BenchLoad load(cluster,
                 {.workload = {.payload_bytes = 26, .prefix = "S"}, .bundle = kBundle, .idempotency_keys = false});
  ProgressLine progress("preloaded bookings", bookings);
  for (load.begin(kCalls); load.totals().accepted < bookings; progress.show(load.totals().accepted)) {
    load.run_until_ended(load.ended_calls() + 1);
    if (load.totals().unknown > 0) throw ExperimentFailed("the group did not answer during the preload");
  }
  load.drain();
}

ViewNumber latest_view(const StatusSampler::Reports& reports) {
  ViewNumber latest;
  for (const auto& [id, report] : reports) latest = std::max(latest, report.view);
  return latest;
}

}  // namespace

MeasuredGroup::MeasuredGroup(const bench::BenchCase& bench_case, const BenchTiming& timing,
                             const std::filesystem::path& dir, std::size_t groups_in_turn)
    : timing_(timing),
      directory_(dir),
      cluster_(make_bench_cluster(
          bench_case, {.desks = load_options(bench_case, timing).clients, .groups_in_turn = groups_in_turn}, dir)),
      replicas_(cluster_) {
  if (bench_case.preload > 0) preload_bookings(cluster_, bench_case.preload);
  load_.emplace(cluster_, load_options(bench_case, timing));
  if (!bench_case.placement) slow_down_links(cluster_, bench_case);
  suspend();
}

MeasuredGroup::MeasuredGroup(const bench::BenchCase& bench_case, const BenchTiming& timing, ClusterDir running)
    : timing_(timing), cluster_(std::move(running)) {
  if (bench_case.placement) expect_fault_injection(cluster_, "--regions");
  LoadOptions options = load_options(bench_case, timing);
  options.workload = bench::Workload::with_unique_names("bench");
  options.idempotency_keys = false;
  load_.emplace(cluster_, options);
}

void MeasuredGroup::signal_replicas(int number) const {
  if (!replicas_) return;
  for (const auto& [id, pid] : replicas_->processes()) ::kill(pid, number);
}

// Runs the load without measuring. In a closed loop, it lasts at least until as many calls have ended as are in flight.
void MeasuredGroup::warm_up(const bench::BenchCase& bench_case, std::chrono::milliseconds time) {
  const std::uint64_t ended = load_->ended_calls();
  const auto begun = load_->begin(bench_case.calls_in_flight(), bench_case.open_loop_per_s);
  load_->run_until(begun + time + 10 * round_trip_of(bench_case));
  if (!bench_case.is_open_loop()) load_->run_until_ended(ended + bench_case.calls_in_flight());
}

void MeasuredGroup::take_turn(bench::Measurement& measured) {
  const bench::BenchCase& bench_case = measured.bench_case;
  const bool is_first = measured.windows.empty(), is_placed_now = is_first && bench_case.placement;
  resume();
  if (is_placed_now) {
    placed_in_.emplace();  // so that the links are healed even if this fails
    slow_down_links(cluster_, bench_case);
  }
  if (is_first) load_->open_first_voyage();
  meter_.start(replicas_ ? replicas_->processes() : GroupMeter::Processes());
  if (is_placed_now) placed_in_ = latest_view(meter_.reports());
  const std::uint64_t booked = load_->expected_answers();

  // A slot's answers arrive together, so a window begins and ends with an answer, and holds whole slots. It lasts for
  // at least four calls of each caller, so that most of a turn is measured.
  warm_up(bench_case, is_first ? timing_.first_warm_up : timing_.warm_up);
  load_->run_until_ended(load_->ended_calls() + 1);
  load_->take_window();
  const std::uint64_t enough =
      load_->ended_calls() + (bench_case.is_open_loop() ? 0 : 4 * bench_case.calls_in_flight());
  load_->run_until(BenchLoad::Clock::now() + std::max(timing_.window, 5 * round_trip_of(bench_case)));
  load_->run_until_ended(enough);
  load_->run_until_ended(load_->ended_calls() + 1);
  bench::Window window = load_->take_window();
  load_->drain();
  // Count the latency of calls that were still waiting when the window ended. Leaving them out would hide a stall.
  if (bench_case.is_open_loop()) window.latency_us.add(load_->take_window().latency_us);

  window.work = meter_.stop();
  window.work.bookings = static_cast<double>(load_->expected_answers() - booked);
  suspend();
  for (const auto& [id, report] : meter_.reports()) {
    if (!report.mutant.empty()) measured.byzantine[id] = "the mutant " + printable(report.mutant);
    measured.has_injected_delays |= !report.slowed.empty() || !report.cut_off.empty();
    if (!report.byzantine.empty()) measured.byzantine[id] = printable(report.byzantine);
  }
  measured.checkpoint_interval = static_cast<double>(cluster_.config.protocol.checkpoint_interval);
  if (window.commands == 0) throw ExperimentFailed("the group answered no booking in a window");
  measured.windows.push_back({window, flaw_of(window, bench_case)});
}

// Returns why a window is invalid, or nothing. After an injected fault, bad health is a result, and not a flaw.
std::optional<std::string> MeasuredGroup::flaw_of(const bench::Window& window,
                                                  const bench::BenchCase& bench_case) const {
  if (replicas_ && bench_case.durable && !is_on_a_disk(cluster_.dir))
    return "the temporary directory is in memory: nothing was synced";
  if (placed_in_ && latest_view(meter_.reports()) > *placed_in_)
    return "the leader changed, and may be in another region";
  return bench_case.fault ? std::nullopt : why_invalid(window, meter_.health());
}

void MeasuredGroup::attack(bench::Measurement& measured, const BenchProgress& progress) {
  resume();
  warm_up(measured.bench_case, timing_.first_warm_up);
  measured.attack = attack_under_load(*replicas_, *load_, *measured.bench_case.fault, timing_.timeline, progress);
  if (!measured.attack->has_outage_ended) throw ExperimentFailed("the group books nothing after the fault");
  load_->drain();
  suspend();
}

void MeasuredGroup::stop_and_audit(bench::Measurement& measured, const BenchProgress& progress) {
  const LoadTotals& totals = load_->totals();
  measured.attack->refused = totals.commands - totals.unknown - totals.accepted;
  measured.attack->unanswered = totals.unknown;
  load_.reset();
  replicas_.reset();
  measured.attack->audit = audit_group(cluster_, progress);
}

std::string MeasuredGroup::clean_up() {
  std::string links;
  if (placed_in_) {
    links = " Some links may still be slow; heal them with: " + command_for(cluster_.dir, "links");
    try {
      if (set_links(cluster_, {}, kInjectionTimeout).empty()) links = " All links are normal again.";
    } catch (const UserError& error) {
      links = fmt::format(" The links could not be healed: {}.{}", error.what(), links);
    }
  }
  return load_->clean_up(timing_.timeout) + links;
}

}  // namespace breakwater
