// replay: sends the bookings of a CSV file (a trace) to the group, and sums up the outcomes.
#include "bench/replay/replay.hpp"

#include "admin/health/group_status.hpp"
#include "admin/interrupts.hpp"
#include "cli/commands/commands.hpp"
#include "cli/lab/output/load_output.hpp"
#include "core/text/plural.hpp"
#include "node/os/scheduling.hpp"

namespace breakwater::cli {

namespace {

struct ReplayArguments {
  std::string trace, capacity;
  std::vector<std::string> columns;
  std::optional<std::string> id_prefix;
  std::optional<std::uint32_t> desks, bundle, outstanding;
};

// Whoever names the number of desks wants a load, in which each line is a request of its own.
ReplayOptions replay_options(const ReplayArguments& a, const ClusterDir& cluster, std::chrono::milliseconds timeout) {
  std::uint32_t desks = 0;
  for (const auto& [id, client] : cluster.config.clients) desks += client.role != ClientRole::operator_role;
  if (a.desks.value_or(1) > desks) {
    throw user_error("--desks {}: this cluster has {}; create a larger one with 'breakwater init --desks N'",
                     a.desks.value_or(1), plural(desks, "desk"));
  }
  return {a.desks.value_or(1), a.bundle.value_or(a.desks ? 1 : 250), a.outstanding.value_or(a.desks ? 1 : 8), timeout};
}

// Returns why the replay has left out commands, if it has.
std::optional<Gap> send_trace(TraceReplay& run, const ClusterDir& cluster, bool can_go_on) {
  const auto unsent = [&](const std::string& why) {
    return Gap{"unsent", (was_interrupted() ? "interrupted" : why) + "; unsent commands are left out",
               can_go_on ? "run the same command again to send the rest" : ""};
  };
  const std::string status = command_for(cluster.dir, "status");
  try {
    if (!run.open_voyages())
      return unsent("the group did not answer in time when the voyages were opened; see: " + status);
    return run.run() ? std::nullopt : std::optional(unsent("the group has stopped answering; see: " + status));
  } catch (const UserError& error) {  // still report the results so far
    can_go_on = false;
    return unsent(error.what());
  }
}

void add_earlier_runs(CommandResult& result, const Bookmark::Progress& before, const Trace& trace) {
  const std::size_t lines_before = before.lines;
  result.json["sent_before"] = lines_before;
  if (lines_before == 0) return;
  if (lines_before < trace.size())
    result.text.add("An earlier run had sent the first {}.", plural(lines_before, "line"));
  else
    result.text =
        Lines("This file was replayed here before, so nothing is sent. To book it again, give a new --id-prefix.");
  if (before.doubtful == 0 || lines_before == trace.size()) return;
  result.gaps.push_back(
      {"doubtful",
       fmt::format("before the first run, the group had bookings like some in the first {}; so this run has "
                   "confirmed or cancelled no booking of those lines",
                   plural(before.doubtful, "line"))});
}

CommandResult replay(const GlobalOptions& options, const ReplayArguments& a) {
  const Capacities capacities(a.capacity);
  if (a.id_prefix && (a.id_prefix->empty() || !booking::is_booking_id(*a.id_prefix + "0123456789")))
    throw UserError("--id-prefix: give 1 to 54 characters of A-Za-z0-9._-");
  const Trace trace(CsvReader(a.trace, kMaxTraceBytes), {parse_column_headings(a.columns), a.id_prefix});
  capacities.expect_only(trace.classes());
  const ClusterDir cluster = open_cluster(options.cluster());
  const ReplayOptions sending = replay_options(a, cluster, options.timeout_or(60));
  if (!trace.doubt_about_order().empty()) warn("{}", trace.doubt_about_order());

  catch_interrupts();
  if (is_stopped(cluster)) {
    CommandResult nothing = load_result({}, 0);
    nothing.gaps = {{"unsent", "no replica runs; start them with: " + start_command(cluster)}};
    return nothing;
  }

  prefer_throughput();
  TraceReplay run(cluster, sending, trace, capacities);
  const std::optional<Gap> unsent = send_trace(run, cluster, sending.desks == 1);
  const LoadTotals& totals = run.settle();
  CommandResult result = load_result(totals, run.seconds());
  add_earlier_runs(result, run.before(), trace);
  if (trace.has_stays() && totals.commands + run.before().lines > 0 && !run.before().had_other_order) {
    result.json["id_prefix"] = trace.id_prefix();
    result.text.add("A stay's id is {} and its number in the file, from 1.", trace.id_prefix());
  }
  if (unsent) result.gaps.push_back(*unsent);
  return result;
}

}  // namespace

void describe_replay_command(Subcommand command, const GlobalOptions& options) {
  command.needs(kRunningGroup).has_help("send the bookings of a CSV file (a trace) to the group, in order and once");
  const auto a = std::make_shared<ReplayArguments>();
  command
      .add_option(
          "trace", a->trace,
          "a CSV file with the columns date,action,voyage,class,booking or the columns booked,arrival,nights,class")
      .required();
  command.add_repeatable(
      "--column", a->columns,
      "COLUMN=HEADING: the file's own name of a column, such as arrival=Check-in; departure can stand for nights");
  command.add_option("--capacity", a->capacity, "suites per class: CLASS=N,...,default=N (default: 10 of each)");
  command.add_option("--id-prefix", a->id_prefix, "begin each booking's id with this text, to book a file again");
  command.add_option("--desks", a->desks, "how many clients send the trace; several race each other (default: 1)")
      .range(1, 100000);
  command.add_option("--bundle", a->bundle, "the most lines in one request (default: 250, or 1 with --desks)")
      .range(1u, kMaxCommandsPerRequest);
  command
      .add_option("--outstanding", a->outstanding,
                  "how many requests each client has in flight at once (default: 8, or 1 with --desks)")
      .range(1, 128);
  command.runs([&options, a] { return replay(options, *a); });
}

}  // namespace breakwater::cli
