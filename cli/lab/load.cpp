// load: sends bookings to a running group until Ctrl-C.
// replay: sends the bookings of a CSV file (a trace) to the group, and sums up the outcomes.
#include "bench/live/load.hpp"

#include <algorithm>

#include "admin/health/group_status.hpp"
#include "admin/interrupts.hpp"
#include "admin/progress.hpp"
#include "bench/live/replay.hpp"
#include "cli/commands/commands.hpp"
#include "cli/output/printer.hpp"
#include "core/text/plural.hpp"
#include "lab/live/experiment.hpp"
#include "node/os/scheduling.hpp"

namespace breakwater::cli {

namespace {

void add_by_reason(Lines& text, std::string_view what, const std::map<std::string, std::uint64_t>& counts) {
  std::uint64_t all = 0;
  for (const auto& [reason, count] : counts) all += count;
  text.add("  {:<8} {}", what, all);
  for (const auto& [reason, count] : counts) text.add("    {} {}", reason, count);
}

// How many commands were accepted or refused, and how fast. `cleanup` tells the user which voyages and bookings the
// load has left in the group. It may be empty.
CommandResult load_result(const LoadTotals& totals, double seconds, const std::string& cleanup = "") {
  const bench::Histogram& latency = totals.latency_us;
  const auto p50 = latency.percentile(0.5), p95 = latency.percentile(0.95), p99 = latency.percentile(0.99);
  const double rate = seconds > 0 ? static_cast<double>(totals.commands) / seconds : 0;
  Json json = {{"commands", totals.commands},
               {"accepted", totals.accepted},
               {"refused", totals.refused},
               {"unknown", totals.unknown},
               {"not_sent", totals.not_sent},
               {"seconds", seconds},
               {"throughput_per_s", rate},
               {"latency_us", {{"p50", p50}, {"p95", p95}, {"p99", p99}, {"max", latency.max()}}}};

  Lines text("{} in {:.1f} s: {:.1f} per second", plural(totals.commands, "command"), seconds, rate);
  text.add("  accepted {}", totals.accepted);
  add_by_reason(text, "refused", totals.refused);
  text.add("  unknown  {}", totals.unknown);
  if (!totals.not_sent.empty()) add_by_reason(text, "not sent", totals.not_sent);
  const auto ms = [](auto us) { return static_cast<double>(us) / 1000; };
  if (latency.count() > 0)
    text.add("  latency  p50 {:.1f} ms, p95 {:.1f} ms, p99 {:.1f} ms", ms(p50), ms(p95), ms(p99));

  if (!cleanup.empty()) {
    json["cleanup"] = cleanup;
    text.add("{}", cleanup);
  }

  std::vector<Gap> gaps;
  if (totals.unknown > 0)
    gaps.push_back({"unknown", plural(totals.unknown, "command") + " got no answer, and may have executed"});
  return {.json = json, .text = text, .gaps = gaps};
}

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

// Returns why the replay has left out commands, if it has.
std::optional<Gap> send_trace(TraceReplay& run, std::size_t commands, const ClusterDir& cluster) {
  const auto unsent = [&](const std::string& why) {
    return Gap{"unsent", (was_interrupted() ? "interrupted" : why) + "; unsent commands are left out"};
  };
  const std::string status = command_for(cluster.dir, "status");
  try {
    if (!run.open_voyages())
      return unsent("the group did not answer in time when the voyages were opened; see: " + status);
    run.run();
  } catch (const UserError& error) {  // still report the results so far
    return unsent(error.what());
  }
  if (run.settle().commands == commands) return std::nullopt;
  return unsent("the group has stopped answering; see: " + status);
}

CommandResult replay(const GlobalOptions& options, const ReplayArguments& arguments) {
  const Capacities capacities(arguments.capacity);
  const TraceOptions reading{parse_column_headings(arguments.columns), bench::unique_prefix("stay")};
  const Trace trace(CsvReader(arguments.trace, kMaxTraceBytes), reading);
  capacities.expect_only(trace.classes());
  const ClusterDir cluster = open_cluster(options.cluster());
  std::uint32_t desks = 0;
  for (const auto& [id, client] : cluster.config.clients) desks += client.role != ClientRole::operator_role;
  if (arguments.desks > desks) {
    throw user_error("--desks {}: this cluster has {}; create a larger one with 'breakwater init --desks N'",
                     arguments.desks, plural(desks, "desk"));
  }

  if (!trace.doubt_about_order().empty()) warn("{}", trace.doubt_about_order());

  catch_interrupts();
  if (is_stopped(cluster)) {
    CommandResult nothing = load_result({}, 0);
    nothing.gaps = {{"unsent", "no replica runs; start them with: " + start_command(cluster)}};
    return nothing;
  }

  prefer_throughput();
  TraceReplay run(cluster, options.timeout_or(60), arguments, trace, capacities);
  const std::optional<Gap> unsent = send_trace(run, trace.size(), cluster);
  const LoadTotals& totals = run.settle();
  CommandResult result = load_result(totals, run.seconds());
  if (trace.has_stays() && totals.commands > 0) {
    result.json["id_prefix"] = reading.stay_id_prefix;
    result.text.add("The stays have the ids {0}1 to {0}{1}, in the file's order.", reading.stay_id_prefix,
                    trace.size());
  }
  if (unsent) result.gaps.push_back(*unsent);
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

void describe_replay_command(Subcommand command, const GlobalOptions& options) {
  command.needs(kRunningGroup).has_help("send the bookings of a CSV file (a trace) to the group");
  const auto a = std::make_shared<ReplayArguments>();
  command
      .add_option(
          "trace", a->trace,
          "a CSV file with the columns date,action,voyage,class,booking or the columns booked,arrival,nights,class")
      .required();
  command.add_repeatable(
      "--column", a->columns,
      "COLUMN=HEADING: the file's own name of a column, such as arrival=Check-in; departure can stand for nights");
  command.add_option("--desks", a->desks, "how many clients send the trace").range(1, 100000).show_default();
  command.add_option("--bundle", a->bundle, "how many commands a client sends in one request")
      .range(1u, kMaxCommandsPerRequest)
      .show_default();
  command.add_option("--outstanding", a->outstanding, "how many requests each client has in flight at once")
      .range(1, 128)
      .show_default();
  command.add_option("--capacity", a->capacity, "suites per class: CLASS=N,...,default=N (default: 10 of each)");
  command.runs([&options, a] { return replay(options, *a); });
}

}  // namespace breakwater::cli
