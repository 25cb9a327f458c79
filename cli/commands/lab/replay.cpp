// replay: sends a booking trace to the group.

#include <fmt/format.h>
#include <iostream>

#include "admin/health/group_status.hpp"
#include "admin/interrupts.hpp"
#include "bench/live/replay.hpp"
#include "cli/commands/commands.hpp"
#include "cli/output/load_output.hpp"
#include "core/text/plural.hpp"
#include "node/os/scheduling.hpp"

namespace breakwater::cli {

namespace {

int replay(const GlobalOptions& options, const ReplayArguments& arguments) {
  const std::vector<TraceEvent> events = read_trace(arguments.trace);
  parse_capacities(arguments.capacity);  // report a mistake before anything is sent
  const ClusterDir cluster = open_cluster(options.cluster());
  std::uint32_t desks = 0;
  for (const auto& [id, client] : cluster.config.clients) desks += client.role != ClientRole::operator_role;
  if (arguments.desks > desks) {
    throw UserError(fmt::format("--desks {}: this cluster has {}; create a larger one with 'breakwater init --desks N'",
                                arguments.desks, plural(desks, "desk")));
  }
  catch_interrupts();
  if (is_stopped(cluster)) {
    std::cerr << "breakwater: no replica runs; start them with: " << start_command(cluster) << "\n";
    print_load_summary({}, 0, options.json);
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
  const LoadTotals& totals = run.settle();
  if (totals.commands < events.size() && !was_interrupted() && can_go_on) {
    std::cerr << "breakwater: the group has stopped answering; unsent commands are left out; see: " << status << "\n";
  }
  print_load_summary(totals, run.seconds(), options.json);
  return totals.commands < events.size() || totals.unknown > 0 ? kUnknown : kDone;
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
