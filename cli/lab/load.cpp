// load: sends bookings to a running group until Ctrl-C.
#include "bench/live/load.hpp"

#include <algorithm>

#include "admin/interrupts.hpp"
#include "admin/progress.hpp"
#include "cli/commands/commands.hpp"
#include "cli/lab/output/load_output.hpp"
#include "lab/live/experiment.hpp"

namespace breakwater::cli {

namespace {

struct LoadArguments {
  double rate = 100;
  std::optional<double> seconds;
};

// Sizes each voyage to sell out in about two seconds, so that the dashboard has few suites to draw. Old voyages are
// closed, so that the state stays small however long the load runs.
LoadOptions steady_load(double rate, std::chrono::milliseconds timeout) {
  constexpr double kMinSuites = 100;  // the dashboard has room for this many
  constexpr std::uint32_t kMaxBookings = 100'000;
  bench::Workload workload = bench::Workload::with_unique_names("load");
  workload.suites = static_cast<std::uint32_t>(std::clamp<double>(2 * rate, kMinSuites, booking::kMaxSuitesPerClass));
  return {.workload = workload,
          .idempotency_keys = false,
          .timeout = timeout,
          .max_voyages = kMaxBookings / workload.suites};
}

// Sends bookings until --seconds have passed, and sets `begun` to the start. Throws ExperimentFailed when interrupted.
void run_load(BenchLoad& load, const LoadArguments& a, BenchLoad::Clock::time_point& begun) {
  using Clock = BenchLoad::Clock;
  begun = load.begin(0, a.rate);
  const Clock::time_point end =
      a.seconds ? begun + std::chrono::duration_cast<Clock::duration>(std::chrono::duration<double>(*a.seconds))
                : Clock::time_point::max();
  ProgressLine progress("accepted", std::nullopt);
  load.take_window();
  do {
    load.run_until(std::min(end, Clock::now() + std::chrono::milliseconds(500)));
    const bench::Window last = load.take_window();
    progress.show(load.totals().accepted,
                  fmt::format("now {:.0f} a second, p50 {:.1f} ms, {} waiting; Ctrl-C stops", last.throughput_per_s(),
                              last.p50_us() / 1000, load.waiting_commands()));
  } while (Clock::now() < end);
}

CommandResult load_command(const GlobalOptions& options, const LoadArguments& a) {
  const ClusterDir cluster = open_cluster(options.cluster());
  catch_interrupts();
  const std::chrono::milliseconds timeout = options.timeout_or(30);
  std::optional<BenchLoad> load;
  BenchLoad::Clock::time_point begun = BenchLoad::Clock::now();
  std::string failure;
  try {
    run_load(load.emplace(cluster, steady_load(a.rate, timeout)), a, begun);
  } catch (const ExperimentFailed& failed) {
    if (!was_interrupted()) failure = failed.what();
  } catch (const UserError& error) {
    if (!load) throw;
    failure = error.what();  // go on, to tell the user which bookings stay in the group
  }
  const std::chrono::duration<double> elapsed = BenchLoad::Clock::now() - begun;

  // After Ctrl-C, a group that is down must not keep the user waiting.
  constexpr std::chrono::milliseconds kAfterInterrupt{3000};
  const std::string left = load ? load->clean_up(was_interrupted() ? std::min(timeout, kAfterInterrupt) : timeout) : "";
  const LoadTotals totals = load ? load->totals() : LoadTotals{};
  CommandResult result = load_result(totals, elapsed.count(), left);
  if (!totals.not_sent.empty()) result.gaps.push_back({"unsent", "some commands were not sent"});
  if (!failure.empty()) result.gaps.push_back({"ended_early", failure});
  return result;
}

}  // namespace

void describe_load_command(Subcommand command, const GlobalOptions& options) {
  command.needs(kRunningGroup).has_help("send bookings to the group until Ctrl-C, on voyages that this command opens");
  const auto a = std::make_shared<LoadArguments>();
  command.add_option("--rate", a->rate, "how many bookings to send each second").range(0.01, 1e6).show_default();
  command.add_option("--seconds", a->seconds, "stop after this time").range(0.001, 1e8);
  command.runs([&options, a] { return load_command(options, *a); });
}

}  // namespace breakwater::cli
