// replay: sends a booking trace to the group.

#include <fmt/format.h>
#include <algorithm>
#include <iostream>

#include "app/admin/health/group_status.hpp"
#include "app/admin/interrupts.hpp"
#include "app/cli/commands/commands.hpp"
#include "app/cli/output/output.hpp"
#include "app/node/os/scheduling.hpp"
#include "bench/live/replay.hpp"

namespace breakwater::cli {

namespace {

void print_summary(const ReplayTally& tally, double seconds, bool json) {
  std::vector<std::uint64_t> sorted = tally.latencies_us;
  std::ranges::sort(sorted);
  const auto percentile = [&](double p) {
    return sorted.empty()
               ? 0
               : sorted[std::min(sorted.size() - 1, static_cast<std::size_t>(p * static_cast<double>(sorted.size())))];
  };
  const std::uint64_t commands = tally.commands;
  const double rate = seconds > 0 ? static_cast<double>(commands) / seconds : 0;
  std::uint64_t refused = 0;
  for (const auto& [reason, count] : tally.refused) refused += count;
  if (json) {
    print_json({{"commands", commands},
                {"accepted", tally.accepted},
                {"refused", tally.refused},
                {"unknown", tally.unknown},
                {"seconds", seconds},
                {"throughput_per_s", rate},
                {"latency_us",
                 {{"p50", percentile(0.5)},
                  {"p95", percentile(0.95)},
                  {"p99", percentile(0.99)},
                  {"max", sorted.empty() ? 0 : sorted.back()}}}});
    return;
  }
  std::cout << fmt::format("{} commands in {:.1f} s: {:.1f} per second\n  accepted {}\n  refused  {}\n", commands,
                           seconds, rate, tally.accepted, refused);
  for (const auto& [reason, count] : tally.refused) std::cout << "    " << reason << " " << count << "\n";
  const auto ms = [&](double p) { return static_cast<double>(percentile(p)) / 1000; };
  std::cout << fmt::format("  unknown  {}\n  latency  p50 {:.1f} ms, p95 {:.1f} ms, p99 {:.1f} ms\n", tally.unknown,
                           ms(0.5), ms(0.95), ms(0.99));
}

int replay(const GlobalOptions& options, const ReplayArguments& arguments) {
  const std::vector<TraceEvent> events = read_trace(arguments.trace);
  parse_capacities(arguments.capacity);  // report a mistake before anything is sent
  const ClusterDir cluster = open_cluster(options.cluster());
  std::uint32_t desks = 0;
  for (const auto& [id, client] : cluster.config.clients) desks += client.role != ClientRole::operator_role;
  if (arguments.desks > desks) {
    throw UserError(
        fmt::format("--desks {}: this cluster has {} desks; create a larger one with 'breakwater init --desks N'",
                    arguments.desks, desks));
  }
  catch_interrupts();
  if (is_stopped(cluster)) {
    std::cerr << "breakwater: no replica runs; start them with: " << start_command(cluster) << "\n";
    print_summary({}, 0, options.json);
    return kUnknown;
  }
  prefer_throughput();
  TraceReplay run(cluster, options.timeout_or(60), arguments);
  const std::string status = command_for(cluster.dir, "status");
  bool can_go_on = true;
  if (run.open_voyages(events)) {
    try {
      run.run(events);
    } catch (const UserError& error) {  // one desk cannot continue; still report the results so far
      std::cerr << "breakwater: " << error.what() << "; unsent commands are left out\n";
      can_go_on = false;
    }
  } else if (!was_interrupted()) {
    std::cerr << "breakwater: the group did not answer in time when the voyages were opened; see: " << status << "\n";
    can_go_on = false;
  }
  const ReplayTally& tally = run.settle();
  if (tally.commands < events.size() && !was_interrupted() && can_go_on) {
    std::cerr << "breakwater: the group has stopped answering; unsent commands are left out; see: " << status << "\n";
  }
  print_summary(tally, run.seconds(), options.json);
  return tally.commands < events.size() || tally.unknown > 0 ? kUnknown : kDone;
}

}  // namespace

void add_replay_command(Subcommand app, const GlobalOptions& options) {
  Subcommand command = app.add_subcommand("replay", "send a booking trace to the group");
  const auto a = std::make_shared<ReplayArguments>();
  command.add_option("trace", a->trace, "a CSV file: date,action,voyage,class,booking or booked,arrival,nights,class")
      .required();
  command.add_option("--desks", a->desks, "how many clients send the trace").range(1, 100000).show_default();
  command.add_option("--bundle", a->bundle, "commands in one request").range(1u, kMaxCommandsPerRequest).show_default();
  command.add_option("--outstanding", a->outstanding, "requests in flight per desk").range(1, 128).show_default();
  command.add_option("--capacity", a->capacity, "suites per class: CLASS=N,...,default=N (default: 10 of each)");
  command.runs([&options, a] { return replay(options, *a); });
}

}  // namespace breakwater::cli
