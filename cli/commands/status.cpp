// status: shows the state of the group, as the replicas report it.
#include <sys/ioctl.h>
#include <unistd.h>

#include <algorithm>
#include <ctime>
#include <iomanip>
#include <iostream>
#include <sstream>
#include <thread>

#include "cli/commands/commands.hpp"
#include "cli/output/status_output.hpp"
#include "sdk/client/client_proxy.hpp"

namespace breakwater::cli {

namespace {

struct StatusArguments {
  bool watch = false, wait = false;
};

int exit_code_of(const HealthCheck& snapshot, const Diagnosis& diagnosis) {
  const bool hears_too_few = snapshot.group.reports.size() < snapshot.cluster.quorums().live_quorum();
  if (diagnosis.verdict == Diagnosis::Verdict::forked || (!diagnosis.faults_left && hears_too_few)) return kUnknown;
  return diagnosis.verdict == Diagnosis::Verdict::compromised ? kRefused : kDone;
}

// It reads cluster.toml each time, because the keys may have changed.
HealthCheck poll_group(const GlobalOptions& options, HealthChecker& checker, std::chrono::milliseconds timeout) {
  ClusterDir cluster = open_cluster(options.cluster());
  GroupStatus group = ask_and_follow_group(cluster, timeout, true);
  return checker.check(cluster, std::move(group), timeout);
}

void print_snapshot(const GlobalOptions& options, const HealthCheck& snapshot, const Diagnosis& diagnosis) {
  if (options.json) print_json(status_json(snapshot, diagnosis));
  else print_status(std::cout, snapshot, diagnosis);
}

// Under load the replicas are never at one slot. So each must reach what the group had decided at an earlier poll.
int wait_until_in_sync(const GlobalOptions& options) {
  constexpr std::chrono::milliseconds kPollTimeout{3000}, kPause{100};
  const auto deadline = ClientProxy::Clock::now() + options.timeout_or(60);
  std::optional<SequenceNumber> mark;
  HealthChecker checker;
  for (;; std::this_thread::sleep_for(kPause)) {
    const HealthCheck snapshot = poll_group(options, checker, std::min(kPollTimeout, options.timeout_or(60)));
    const Diagnosis diagnosis = diagnose(snapshot);
    const Quorums quorums = snapshot.cluster.quorums();
    const bool is_forked = diagnosis.verdict == Diagnosis::Verdict::forked;
    const bool all_vote = !is_forked && snapshot.group.is_steady && snapshot.group.voting().size() == quorums.n;
    const bool is_in_sync = all_vote && mark && std::ranges::all_of(snapshot.group.reports, [&](const auto& report) {
                              return report.second.executed >= *mark;
                            });
    if (is_in_sync || is_forked || ClientProxy::Clock::now() >= deadline) {
      print_snapshot(options, snapshot, diagnosis);
      if (!is_in_sync)
        std::cerr << "breakwater: the replicas are not in sync; see " << command_for(snapshot.cluster.dir, "doctor")
                  << "\n";
      return is_in_sync ? kDone : kUnknown;
    }
    mark = all_vote ? std::optional(snapshot.group.reached(quorums, &StatusReport::chosen)) : std::nullopt;
  }
}

// Draws over the last frame without clearing it first, so that nothing flickers. It shows what fits the window.
void redraw(const std::string& frame, const winsize& window) {
  std::istringstream lines(frame);
  std::string out = "\033[H";
  std::size_t rows = 0;
  for (std::string line; std::getline(lines, line);) {
    const auto width = std::ranges::count_if(line, [](unsigned char c) { return (c & 0xC0) != 0x80; });
    rows += 1 + (window.ws_col == 0 ? 0 : static_cast<std::size_t>(width) / window.ws_col);
    if (window.ws_row > 0 && rows >= window.ws_row) break;
    out += line + "\033[K\n";
  }
  std::cout << out << "\033[J";
}

int watch_group(const GlobalOptions& options) {
  HealthChecker checker;
  for (;; std::this_thread::sleep_for(std::chrono::seconds(1))) {
    const HealthCheck snapshot = poll_group(options, checker, options.timeout_or(1));
    const Diagnosis diagnosis = diagnose(snapshot);
    if (options.json) {
      print_snapshot(options, snapshot, diagnosis);
    } else {
      const std::time_t now = std::time(nullptr);
      std::tm local{};
      std::ostringstream frame;
      frame << std::put_time(::localtime_r(&now, &local), "%T  ") << snapshot.cluster.dir.string() << "\n";
      print_status(frame, snapshot, diagnosis);
      winsize window{};
      if (::ioctl(STDOUT_FILENO, TIOCGWINSZ, &window) == 0) redraw(frame.str(), window);
      else std::cout << frame.str() << "\n";
    }
    if (!std::cout.flush()) return exit_code_of(snapshot, diagnosis);  // the reader of the output is gone
  }
}

}  // namespace

void add_status_command(Subcommand app, const GlobalOptions& options) {
  Subcommand command = app.add_subcommand("status", "show the state of the group, as the replicas report it");
  const auto a = std::make_shared<StatusArguments>();
  command.add_flag("--watch", a->watch, "refresh every second");
  command.add_flag("--wait", a->wait,
                   "first wait until all members vote and have caught up (at most --timeout, by default 60 s)");
  command.runs([&options, a]() -> int {
    if (a->watch && a->wait) throw UserError("--watch never ends, so it cannot --wait; give one of them");
    if (a->watch) return watch_group(options);
    if (a->wait) return wait_until_in_sync(options);
    HealthChecker checker;
    const HealthCheck snapshot = poll_group(options, checker, options.timeout_or(3));
    const Diagnosis diagnosis = diagnose(snapshot);
    print_snapshot(options, snapshot, diagnosis);
    return exit_code_of(snapshot, diagnosis);
  });
}

}  // namespace breakwater::cli
