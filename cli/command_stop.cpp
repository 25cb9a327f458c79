// stop: stops every local replica of the harbor, however it was started.
#include <algorithm>
#include <iostream>
#include <iterator>
#include <set>
#include <thread>

#include "cli/commands.hpp"
#include "cli/output.hpp"
#include "harbor/file_lock.hpp"
#include "harbor/group_status.hpp"
#include "harbor/process.hpp"
#include "node/process_table.hpp"

namespace breakwater::cli {

namespace {

int stop(const GlobalOptions& options) {
  const Harbor harbor = open_harbor(options.harbor());
  std::set<pid_t> stopped;
  std::vector<pid_t> killed;
  const auto stop_all = [&] {
    std::vector<pid_t> pids;
    for (const auto& [id, replica] : harbor.config.replicas) {
      if (const auto pid = running_replica(harbor.dir, id.value)) pids.push_back(*pid);
    }
    stopped.insert(pids.begin(), pids.end());
    std::ranges::copy(stop_processes(pids, std::chrono::seconds(10)), std::back_inserter(killed));
  };
  stop_all();
  // A running `start` may start more replicas, until it gives up because the stopped ones are missing.
  FileLock start(harbor.dir / "start.lock");
  const auto deadline = Client::Clock::now() + options.timeout_or(30);
  while (!start.take()) {
    if (Client::Clock::now() >= deadline)
      throw UserError("a 'breakwater start' of this harbor is still running; end it first");
    std::this_thread::sleep_for(std::chrono::milliseconds(20));
    stop_all();
  }
  stop_all();
  std::string hidden;  // replicas that still listen, but have no visible process
  for (const auto& [id, replica] : harbor.config.replicas) {
    const ReplicaProcess process = process_of(harbor, replica);
    if (process == ReplicaProcess::gone) {
      std::error_code ignored;  // a clean stop has removed it already
      std::filesystem::remove(harbor.replica_dir(id) / "pid", ignored);
    } else if (process == ReplicaProcess::hidden) {
      hidden += (hidden.empty() ? "" : ", ") + std::to_string(id.value);
    }
  }
  if (!hidden.empty()) {
    std::cerr << "breakwater: something listens on the ports of replicas " << hidden
              << ", whose processes are not visible from here; stop them where they were started\n";
  }
  if (options.json) {
    print_json({{"stopped", stopped.size()}, {"killed", killed.size()}});
  } else if (stopped.empty()) {
    if (hidden.empty()) std::cout << "nothing was running\n";
  } else {
    std::cout << "stopped " << stopped.size() << " replicas";
    if (!killed.empty()) std::cout << ", " << killed.size() << " of them by force";
    std::cout << "\n";
  }
  return hidden.empty() ? kDone : kUserError;
}

}  // namespace

void add_stop_command(Subcommand app, const GlobalOptions& options) {
  Subcommand command = app.add_subcommand("stop", "stop every local replica of the harbor cleanly");
  command.runs([&options] { return stop(options); });
}

}  // namespace breakwater::cli
