// replay: sends the bookings of a CSV file (a trace) to the group, and sums up the outcomes.
#include "bench/live/replay.hpp"
#include "admin/health/group_status.hpp"
#include "admin/interrupts.hpp"
#include "cli/commands/commands.hpp"
#include "cli/lab/output/load_output.hpp"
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
    throw user_error("--desks {}: this cluster has {}; create a larger one with 'breakwater init --desks N'",
                     arguments.desks, plural(desks, "desk"));
  }

  catch_interrupts();
  if (is_stopped(cluster)) {
    warn("no replica runs; start them with: {}", start_command(cluster));
    options.printer().print(load_result({}, 0));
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
      warn("{}; unsent commands are left out", error.what());
      can_go_on = false;
    }
  } else if (!was_interrupted()) {
    warn("the group did not answer in time when the voyages were opened; see: {}", status);
    can_go_on = false;
  }

  const LoadTotals& totals = run.settle();
  if (totals.commands < events.size() && !was_interrupted() && can_go_on)
    warn("the group has stopped answering; unsent commands are left out; see: {}", status);
  options.printer().print(load_result(totals, run.seconds()));
  return totals.commands < events.size() || totals.unknown > 0 ? kUnknown : kDone;
}

}  // namespace

void add_replay_command(Subcommand app, const GlobalOptions& options) {
  Subcommand command = app.add_subcommand("replay", "send the bookings of a CSV file (a trace) to the group");
  const auto a = std::make_shared<ReplayArguments>();
  command
      .add_option(
          "trace", a->trace,
          "a CSV file with the columns date,action,voyage,class,booking or the columns booked,arrival,nights,class")
      .required();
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
