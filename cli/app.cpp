// Starts the program: registers all commands, runs the chosen one, and prints its result or its error.
#include "cli/app.hpp"

#include <fcntl.h>
#include <poll.h>
#include <unistd.h>

#include <algorithm>
#include <cmath>
#include <csignal>
#include <cstdlib>
#include <iostream>

#include "admin/interrupts.hpp"
#include "admin/progress_screen.hpp"
#include "breakwater/version.hpp"
#include "cli/commands/commands.hpp"
#include "core/text/printable.hpp"
#include "node/monitoring/systemd.hpp"
#include "node/os/scheduling.hpp"
#include "replica/command_failure.hpp"
#include "sdk/config/cluster_config.hpp"
#include "sdk/config/cluster_dir.hpp"
#include "store/files/system_errors.hpp"
#include "store/layout.hpp"

namespace breakwater::cli {

namespace {

constexpr const char* kQuickStart = R"(Breakwater: a Byzantine-fault-tolerant replicated service that orders bookings.

  breakwater start --detach                               start four replicas on this machine
  breakwater book --as operator open --voyage V1 --class C --suites 12
  breakwater book reserve --voyage V1 --class C --booking 8841
  breakwater status                                       show the group's state
  breakwater doctor                                       find what is wrong, and how to fix it
  breakwater audit                                        check every store
  breakwater stop
)";
constexpr const char* kQuickStartOfLab = R"(
With a replica that lies:

  breakwater start --detach --fault-injection             start like this instead, to allow faults
  breakwater fault set primary=equivocate
  breakwater lab                                          or attack a simulated group in your browser

What Byzantine tolerance costs on this machine:

  breakwater bench
)";
constexpr const char* kQuickStartEnd = R"(
'breakwater help' lists all commands, and 'breakwater help COMMAND' explains one.
)";

std::string quick_start(const Program& program) {
  if (!program.books()) return "Try: start --detach, send COMMAND, audit, stop. --help lists all commands.\n";
  return fmt::format("{}{}{}", kQuickStart, kHasLab ? kQuickStartOfLab : "", kQuickStartEnd);
}

int fail_with(std::string line) {
  end_silence_watch();
  while (line.ends_with('\n')) line.pop_back();
  std::ranges::replace(line, '\n', ' ');
  if (is_stderr_journal()) std::cerr << journal_prefix(Severity::error);
  warn("{}", printable(line));
  return kUserError;
}

// If a standard descriptor stayed closed, the next file opened (perhaps a store) would get its number, and the log
// would go into that file. Writes to these placeholders fail, as they do on a closed descriptor.
void occupy_standard_descriptors() {
  for (int fd = ::open("/dev/null", O_RDONLY); fd >= 0; fd = ::open("/dev/null", O_RDONLY)) {
    if (fd <= STDERR_FILENO) continue;
    ::close(fd);
    return;
  }
}

std::string default_dir() {
  const char* const variable = std::getenv("BREAKWATER_DIR");
  return variable != nullptr && *variable != 0 ? variable : "cluster";
}

// Every command accepts --dir and --timeout, and none may ignore them.
void apply_global_options(const GlobalOptions& options, const std::string& command, const Needs& needs) {
  if (needs.clusters == Needs::Clusters::none) {
    options.refuse_dir(*needs.why_no_dir != 0 ? needs.why_no_dir
                                              : fmt::format("'{}' does not work on an existing cluster", command));
  }
  if (options.dirs.size() > 1 && needs.clusters != Needs::Clusters::several)
    throw user_error("'{}' works on one cluster; give --dir once", command);
  if (!needs.uses_timeout) options.limit_duration();

  options.outputs.expect_to_spare_enclosing_clusters();
  if (needs.clusters == Needs::Clusters::none) return;
  for (const std::string& dir : options.dirs.empty() ? std::vector{default_dir()} : options.dirs)
    options.outputs.expect_to_spare_cluster(dir);
}

CommandResult version_result(const Program& program) {
  return {{{"version", version()},
           {"commit", source_commit()},
           {"latest_protocol_version", program.latest_protocol_version},
           {"store_format", kStoreFormat}},
          Lines("breakwater {} (commit {}, protocol versions up to {}, store format {})", version(), source_commit(),
                program.latest_protocol_version, kStoreFormat)};
}

void add_commands(Subcommand app, GlobalOptions& options) {
  app.add_repeatable("--dir", options.dirs, "the cluster directory (default: $BREAKWATER_DIR, then ./cluster)")
      .not_empty("must name a directory");
  app.add_flag("--json", options.wants_json, "print one JSON document on one line of stdout");
  app.add_option("--timeout", options.timeout_s,
                 "how many seconds to wait for the group; a command that needs no group stops after this time")
      .range(0.001, 1e6);
  app.has_version([app, &options] {
    options.wants_json = app.was_given("--json");
    return version_result(options.program);
  });

  add_init_command(app, options);
  add_start_command(app, options);
  add_stop_command(app, options);
  add_replica_command(app, options);
  add_status_command(app, options);
  add_doctor_command(app, options);
  add_health_command(app, options);
  app.list_under("Run a cluster");

  if (options.program.books()) {
    add_book_command(app, options);
    add_changes_command(app, options);
    app.add_of_lab("replay", [&](auto command) { describe_replay_command(command, options); });
    app.add_of_lab("load", [&](auto command) { describe_load_command(command, options); });
  } else {
    add_send_command(app, options);
  }
  add_gateway_command(app, options);
  app.list_under("Use it");

  add_group_commands(app, options);
  add_client_command(app, options);
  add_store_command(app, options);
  app.list_under("Change and repair it");

  add_log_command(app, options);
  add_audit_command(app, options);
  add_evidence_command(app, options);
  add_receipt_command(app, options);
  app.list_under("Check what it decided");

  app.add_of_lab("fault", [&](auto command) { describe_fault_command(command, options); });
  app.add_of_lab("links", [&](auto command) { describe_links_command(command, options); });
  app.add_of_lab("sim", [&](auto command) { describe_sim_command(command, options); });
  if (options.program.books()) app.add_of_lab("lab", [&](auto command) { describe_lab_command(command, options); });
  app.add_of_lab("scenario", [&](auto command) { describe_scenario_command(command, options); });
  if (options.program.books())
    app.add_of_lab("contrast", [&](auto command) { describe_contrast_command(command, options); });
  app.add_of_lab("bench", [&](auto command) { describe_bench_command(command, options); });
  app.list_under("Attack and measure");

  add_help_commands(app);
  app.list_under("Get help");
}

// A reader such as `head` closes the pipe when it has seen enough. That is no failure of the command.
bool has_reader_of_stdout_gone() {
  pollfd out{STDOUT_FILENO, 0, 0};
  return ::poll(&out, 1, 0) > 0 && (out.revents & (POLLERR | POLLHUP)) != 0;
}

}  // namespace

// ".." leaves the target of a link, and not the link's own directory (path_resolution(7)). Other links stay in the
// name.
std::filesystem::path absolute_dir(const std::string& given) {
  std::filesystem::path path;
  for (const std::filesystem::path& part : std::filesystem::absolute(given)) {
    if (part == "..") path = std::filesystem::canonical(path / part);
    else if (part != ".") path /= part;
  }
  return path;
}

std::filesystem::path GlobalOptions::cluster() const {
  std::filesystem::path path = absolute_dir(dirs.empty() ? default_dir() : dirs.front());
  const std::filesystem::path file = path / "cluster.toml";
  std::error_code unreadable;
  if (is_service_checked_ || !std::filesystem::is_regular_file(file, unreadable)) return path;

  // If the file does not load, the command reports that when it reads the file itself.
  if (const auto config = load_cluster_config(file)) {
    expect_own_service(*config, file);
    if (!kHasLab && config->switches() != 0)
      throw needs_lab(file.string() + (config->fault_injection ? ": fault_injection" : ": [bench]"));
    is_service_checked_ = true;
  }
  return path;
}

void GlobalOptions::expect_own_service(const ClusterConfig& config, const std::filesystem::path& file) const {
  if (config.service == program.service) return;
  throw user_error(
      "{} belongs to the service '{}', but this program runs '{}'; use the program that made that cluster, "
      "or name another cluster",
      file.string(), config.service, program.service);
}

std::filesystem::path GlobalOptions::roster(const std::string& given) const {
  if (given.empty()) return cluster() / "cluster.toml";
  std::error_code missing;
  if (!dirs.empty() && std::filesystem::exists(given, missing) &&
      !std::filesystem::equivalent(given, std::filesystem::path(dirs.front()) / "cluster.toml", missing))
    refuse_dir("--roster names the public keys");
  return given;
}

void GlobalOptions::refuse_dir(const std::string& reason) const {
  if (!dirs.empty()) throw user_error("{}; leave out --dir", reason);
}

void GlobalOptions::limit_duration() const {
  if (!timeout_s) return;
  interrupt_after(timeout_or(0),
                  fmt::format("breakwater: stopping after --timeout {} s; give a longer one, or none\n", *timeout_s),
                  kUnknown);
}

std::chrono::milliseconds GlobalOptions::timeout_or(double seconds) const {
  return std::chrono::milliseconds(std::llround(timeout_s.value_or(seconds) * 1000));
}

}  // namespace breakwater::cli

int breakwater::run(int argc, char** argv, const Program& program) {
  using namespace cli;
  occupy_standard_descriptors();
  std::signal(SIGXFSZ, SIG_IGN);  // report a file size limit as a full disk
  std::signal(SIGCHLD, SIG_DFL);  // if the caller ignores this signal, the exit codes of children are lost
  allow_many_connections();

  if (argc == 1) {
    std::cout << quick_start(program);
    return kDone;
  }

  GlobalOptions options;
  options.program = program;
  if (!program.books()) options.program_name = argv[0];
  int exit_code = kDone;
  try {
    if (const auto failure = start_crypto()) throw *failure;
    CommandResult result = run_command_line(
        argc, argv, [&](Subcommand app) { add_commands(app, options); },
        [&](const std::string& command, const Needs& needs, const OutputFiles& outputs) {
          options.outputs = outputs;
          apply_global_options(options, command, needs);
          start_silence_watch(command);
        });
    end_silence_watch();
    exit_code = options.printer().finish(std::move(result));
  } catch (const UserError& error) {
    return fail_with(error.what());
  } catch (const std::system_error& error) {  // about a file, or a thread
    return fail_with(fmt::format("{}; {}", error.what(), fix_for_errno(error.code().value(), "check that path")));
  } catch (const CommandFailure& failure) {
    return fail_with(failure.what());
  } catch (const std::bad_alloc&) {
    return fail_with(fmt::format("there is not enough memory for this command; {}", fix_for_errno(ENOMEM)));
  }

  std::cout.flush();
  if (std::cout.good() || has_reader_of_stdout_gone()) return exit_code;
  warn("{} output could not be written; free space at its destination",
       exit_code == kDone ? "the command succeeded, but its" : "the");
  return exit_code == kDone ? kUnknown : exit_code;
}
