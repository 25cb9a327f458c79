// status: shows the state of the group, as the replicas report it.
#include <sys/ioctl.h>
#include <unistd.h>

#include <algorithm>
#include <ctime>
#include <iostream>
#include <sstream>
#include <thread>

#include "app/cli/commands/commands.hpp"
#include "app/cli/output/status_history.hpp"
#include "app/cli/output/status_output.hpp"

namespace breakwater::cli {

namespace {

struct StatusArguments {
  bool watch = false, wait = false;
};

struct Look {
  ClusterDir cluster;
  GroupStatus group;

  int exit_code() const { return group.reports.size() >= cluster.quorums().quorum ? kDone : kUnknown; }
};

// It reads cluster.toml each time, because the keys may have changed.
Look look_at_group(const GlobalOptions& options, std::chrono::milliseconds timeout) {
  Look look{open_cluster(options.cluster()), {}};
  look.group = ask_group(look.cluster, timeout, true);
  if (look.group.later) look.cluster.config.move_to(*look.group.later);
  return look;
}

void print_look(const GlobalOptions& options, const Look& look) {
  if (options.json) print_json(status_json(look.cluster, look.group));
  else print_status(std::cout, look.cluster, look.group);
}

// Under load the replicas are never at one slot. So each must reach what the group had decided at an earlier look.
int wait_until_level(const GlobalOptions& options) {
  constexpr std::chrono::milliseconds kLongestLook{3000}, kPause{100};
  const auto deadline = ClientProxy::Clock::now() + options.timeout_or(60);
  std::optional<SequenceNumber> mark;
  for (;; std::this_thread::sleep_for(kPause)) {
    const Look look = look_at_group(options, std::min(kLongestLook, options.timeout_or(60)));
    const Quorums quorums = look.cluster.quorums();
    const bool all_vote = look.group.quorum_healthy && look.group.voting().size() == quorums.n;
    const bool is_level = all_vote && mark && std::ranges::all_of(look.group.reports, [&](const auto& report) {
                            return report.second.executed >= *mark;
                          });
    if (is_level || ClientProxy::Clock::now() >= deadline) {
      print_look(options, look);
      if (!is_level)
        std::cerr << "breakwater: the group is not level yet; see " << command_for(look.cluster.dir, "doctor") << "\n";
      return is_level ? kDone : kUnknown;
    }
    mark = all_vote ? std::optional(look.group.reached(quorums, &StatusReport::chosen)) : std::nullopt;
  }
}

std::string time_of_day() {
  const std::time_t now = std::time(nullptr);
  std::tm parts{};
  char text[16] = {};
  if (::localtime_r(&now, &parts) != nullptr) std::strftime(text, sizeof text, "%T", &parts);
  return text;
}

// Draws over the last picture without clearing it first, so that nothing flickers. It shows what fits the window.
void draw_over(const std::string& picture, const winsize& window) {
  std::istringstream lines(picture);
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
  StatusHistory history;
  for (;; std::this_thread::sleep_for(std::chrono::seconds(1))) {
    const Look look = look_at_group(options, options.timeout_or(1));
    if (options.json) {
      print_look(options, look);
    } else {
      history.add(look.cluster, look.group, ClientProxy::Clock::now(), time_of_day());
      std::ostringstream picture;
      picture << time_of_day() << "  " << look.cluster.dir.string() << "\n";
      print_status(picture, look.cluster, look.group);
      history.print(picture);
      winsize window{};
      if (::ioctl(STDOUT_FILENO, TIOCGWINSZ, &window) == 0) draw_over(picture.str(), window);
      else std::cout << picture.str() << "\n";
    }
    if (!std::cout.flush()) return look.exit_code();  // the reader of the output is gone
  }
}

}  // namespace

void add_status_command(Subcommand app, const GlobalOptions& options) {
  Subcommand command = app.add_subcommand("status", "show the state of the group, as the replicas report it");
  const auto a = std::make_shared<StatusArguments>();
  command.add_flag("--watch", a->watch, "refresh every second, with the rate of commands and what has changed");
  command.add_flag("--wait", a->wait, "first wait until all members vote and have caught up (--timeout, 60 s)");
  command.runs([&options, a]() -> int {
    if (a->watch && a->wait) throw UserError("--watch never ends, so it cannot --wait; give one of them");
    if (a->watch) return watch_group(options);
    if (a->wait) return wait_until_level(options);
    const Look look = look_at_group(options, options.timeout_or(3));
    print_look(options, look);
    return look.exit_code();
  });
}

}  // namespace breakwater::cli
