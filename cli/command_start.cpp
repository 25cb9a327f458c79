// start: starts every local replica of the harbor that is not running.
#include <unistd.h>
#include <algorithm>
#include <iostream>
#include <memory>
#include <set>
#include <thread>

#include "cli/commands.hpp"
#include "cli/output.hpp"
#include "harbor/file_lock.hpp"
#include "harbor/group_status.hpp"
#include "harbor/hosts.hpp"
#include "harbor/init_harbor.hpp"
#include "harbor/interrupts.hpp"
#include "harbor/process.hpp"
#include "node/engine_kit.hpp"
#include "node/process_table.hpp"

namespace breakwater::cli {

namespace {

struct StartArguments {
  InitArguments init;
  bool detach = false;
  std::vector<std::string> byzantine;
};

// Parses items such as "0=equivocate:from=20", which makes replica 0 lie. Runs before anything is started.
std::map<ReplicaId, std::string> liars(const Harbor& harbor, const std::vector<std::string>& given) {
  std::map<ReplicaId, std::string> out;
  for (const std::string& item : given) {
    const std::size_t equals = item.find('=');
    const std::string id_text = item.substr(0, equals);
    if (equals == std::string::npos || id_text.empty() || id_text.size() > 4 ||
        id_text.find_first_not_of("0123456789") != std::string::npos) {
      throw UserError("--byzantine '" + item + "': write it as ID=STRATEGY[:key=value,...]");
    }
    const ReplicaId id(static_cast<std::uint32_t>(std::stoul(id_text)));
    if (!harbor.config.replicas.contains(id)) {
      throw UserError("--byzantine '" + item + "': this harbor has replicas 0 to " +
                      std::to_string(harbor.config.replicas.size() - 1));
    }
    const auto strategy = parse_strategy(harbor.config, item.substr(equals + 1));
    if (!strategy) throw UserError("--byzantine: " + strategy.error());
    if (!harbor.config.fault_injection) {
      throw UserError("--byzantine needs fault_injection = true in " + harbor.cluster_file().string() +
                      "; make such a harbor with 'breakwater init --fault-injection'");
    }
    if (!out.emplace(id, item.substr(equals + 1)).second)
      throw UserError("--byzantine names replica " + id_text + " twice");
  }
  return out;
}

class Started {
 public:
  // Throws UserError when no replica lives on this machine.
  Started(const Harbor& harbor, const std::map<ReplicaId, std::string>& byzantine) : harbor_(harbor) {
    std::set<std::string> elsewhere;
    for (const auto& [id, replica] : harbor.config.replicas) {
      if (!is_local(replica.host)) elsewhere.insert(replica.host);
      else local_.insert(id);
    }
    if (local_.empty()) {
      std::string hosts;
      for (const std::string& host : elsewhere) hosts += (hosts.empty() ? "" : ", ") + host;
      throw UserError("no replica of " + harbor.dir.string() + " lives on this machine; they are on " + hosts +
                      "; run 'breakwater replica --id N' there, or fix the hosts in cluster.toml");
    }
    std::set<ReplicaId> to_start;
    for (const ReplicaId id : local_) {
      const ReplicaProcess process = process_of(harbor, harbor.config.replicas.at(id));
      if (process == ReplicaProcess::hidden) hidden_ = id;
      if (is_absent(process)) {
        to_start.insert(id);
      } else if (byzantine.contains(id)) {
        throw UserError("replica " + std::to_string(id.value) + " is running already; stop it before it can lie");
      } else {
        ran_.insert(id);
      }
    }
    try {
      for (const ReplicaId id : to_start) {
        const auto liar = byzantine.find(id);
        pids_[id] = spawn_replica(harbor, id, liar == byzantine.end() ? "" : liar->second);
      }
    } catch (...) {
      stop();
      throw;
    }
  }
  // A replica that was already running may have been about to exit. Once it has exited, start it, but only once.
  void start_who_went() {
    std::erase_if(ran_, [&](ReplicaId id) {
      if (!is_absent(process_of(harbor_, harbor_.config.replicas.at(id)))) return false;
      pids_[id] = spawn_replica(harbor_, id, "");
      if (hidden_ == id) hidden_.reset();
      return true;
    });
  }
  // The replicas that ended since the last call.
  std::vector<ReplicaId> fallen() {
    std::vector<ReplicaId> out;
    for (auto it = pids_.begin(); it != pids_.end();) {
      if (has_ended(it->second)) {
        out.push_back(it->first);
        it = pids_.erase(it);
      } else {
        ++it;
      }
    }
    return out;
  }
  void stop() {
    std::vector<pid_t> all;
    all.reserve(pids_.size());
    for (const auto& [id, pid] : pids_) all.push_back(pid);
    stop_processes(all, std::chrono::seconds(10));
  }
  std::string describe_fall(ReplicaId id) const {
    const std::filesystem::path log = harbor_.replica_dir(id) / "log";
    std::string line = last_log_line(harbor_, id);
    if (::access(log.c_str(), W_OK) != 0) {
      line = log.string() + " cannot be written; the whole harbor must belong to the user who starts it";
    }
    return "replica " + std::to_string(id.value) + " ended" + (line.empty() ? "" : ": " + line);
  }
  std::size_t count() const { return pids_.size(); }
  // What to do when the group does not come up.
  std::string mend() const {
    if (hidden_) {
      const ReplicaEntry& replica = harbor_.config.replicas.at(*hidden_);
      return "port " + std::to_string(replica.client_port) + " of replica " + std::to_string(hidden_->value) +
             " is taken by a process outside this harbor; stop that process, or change the ports in cluster.toml";
    }
    const ReplicaId id = pids_.empty() ? *local_.begin() : pids_.begin()->first;
    return "see " + (harbor_.replica_dir(id) / "log").string();
  }
  std::optional<ReplicaId> hidden() const { return hidden_; }
  // True if this command started the replica or found it running.
  bool runs(ReplicaId id) const { return pids_.contains(id) || ran_.contains(id); }

 private:
  static bool is_absent(ReplicaProcess process) {
    return process == ReplicaProcess::gone || process == ReplicaProcess::elsewhere;
  }

  const Harbor& harbor_;
  std::set<ReplicaId> local_, ran_;
  std::map<ReplicaId, pid_t> pids_;
  std::optional<ReplicaId> hidden_;  // an unknown process listens on this replica's port
};

constexpr auto kSettling = std::chrono::seconds(3);  // the wait for the other replicas, once a quorum answers

// Waits until each running replica takes part or has exited, and until there is a leader if the engine needs one. A
// replica needs a moment to learn that it must refuse to start. A new Raft group needs all its members until its first
// election.
void settle(const Harbor& harbor, Started& started, std::vector<std::string>& falls) {
  const auto deadline = Client::Clock::now() + kSettling;
  std::set<ReplicaId> there;
  GroupWatch watch(harbor);
  while (Client::Clock::now() < deadline && !was_interrupted()) {
    started.start_who_went();
    for (const ReplicaId id : started.fallen()) falls.push_back(started.describe_fall(id));
    const GroupStatus group = watch.look();
    there = group.joined();
    const bool all = std::ranges::all_of(harbor.config.replicas, [&](const auto& replica) {
      return !started.runs(replica.first) || there.contains(replica.first);
    });
    if (all && group.quorum_healthy) return;
    std::this_thread::sleep_for(std::chrono::milliseconds(20));
  }
  if (started.hidden() && !there.contains(*started.hidden())) falls.push_back(started.mend());
}

// Waits until a quorum answers; returns false on timeout. Lists the replicas that cannot start in `falls`. If there are
// too many, it stops everything that it started and throws UserError.
bool wait_for_quorum(const Harbor& harbor, Started& started, std::chrono::milliseconds timeout,
                     std::vector<std::string>& falls) {
  const Quorums quorums = harbor.quorums();
  const auto deadline = Client::Clock::now() + timeout;
  GroupWatch watch(harbor);
  while (Client::Clock::now() < deadline && !was_interrupted()) {
    started.start_who_went();
    for (const ReplicaId id : started.fallen()) falls.push_back(started.describe_fall(id));
    if (falls.size() > quorums.n - quorums.quorum) {
      started.stop();
      throw UserError(falls[0]);
    }
    if (watch.look().voting().size() >= quorums.quorum) return true;
    std::this_thread::sleep_for(std::chrono::milliseconds(20));
  }
  return false;
}

// A replica reads its whole store before it works. All do so at once, perhaps from one slow disk.
std::uint32_t seconds_to_read_stores(const Harbor& harbor) {
  constexpr std::uintmax_t kPerSecond = std::uintmax_t{32} << 20;
  std::uintmax_t bytes = 0;
  for (const auto& [id, replica] : harbor.config.replicas) {
    std::error_code none;
    const std::uintmax_t size = std::filesystem::file_size(harbor.replica_dir(id) / "store" / "data.mdb", none);
    if (!none) bytes += size;
  }
  return static_cast<std::uint32_t>(bytes / kPerSecond);
}

// Throws UserError if the options contradict the existing harbor, which `start` never changes.
void expect_as_made(const Harbor& harbor, const InitArguments& wanted) {
  const std::string options = contradicted(wanted, harbor.config);
  if (options.empty()) return;
  throw UserError(harbor.dir.string() + " is a " + harbor.config.engine + " group of " +
                  std::to_string(harbor.config.replicas.size()) + " already, made with another " + options +
                  "; leave that out, or make another harbor with --dir");
}

int start(const GlobalOptions& options, const StartArguments& arguments) {
  if (!std::filesystem::exists(options.harbor() / "cluster.toml")) {
    if (!arguments.byzantine.empty() && !arguments.init.fault_injection) {
      throw UserError("--byzantine needs a harbor with fault injection: add --fault-injection to create one");
    }
    try {
      init_harbor(options.harbor(), arguments.init);
    } catch (const UserError&) {
      if (!std::filesystem::exists(options.harbor() / "cluster.toml")) throw;  // if it exists, another `start` won
    }
  }
  const Harbor harbor = open_harbor(options.harbor());
  expect_as_made(harbor, arguments.init);
  const std::map<ReplicaId, std::string> byzantine = liars(harbor, arguments.byzantine);
  catch_interrupts();
  FileLock lock(harbor.dir / "start.lock");  // two commands would each start some replicas, and miss the rest
  const auto deadline = Client::Clock::now() + options.timeout_or(30);
  while (!lock.take() && !was_interrupted()) {
    if (Client::Clock::now() >= deadline) throw UserError("another 'breakwater start' of this harbor is still running");
    std::this_thread::sleep_for(std::chrono::milliseconds(20));
  }
  Started started(harbor, byzantine);
  std::vector<std::string> falls;
  const bool ready = wait_for_quorum(harbor, started, options.timeout_or(30 + seconds_to_read_stores(harbor)), falls);
  if (ready) settle(harbor, started, falls);
  lock.release();
  for (const ReplicaId id : started.fallen()) falls.push_back(started.describe_fall(id));
  for (const std::string& fall : falls) std::cerr << "breakwater: " << fall << "\n";
  if (!ready) {
    if (!arguments.detach || was_interrupted()) started.stop();
    if (was_interrupted()) {
      std::cerr << "breakwater: interrupted before a quorum answered; the started replicas were stopped\n";
      return kUnknown;
    }
    std::cerr << "breakwater: no quorum answered in time; " << started.mend() << "\n";
    return kUnknown;
  }
  if (options.json) {
    print_json({{"ready", true}, {"started", started.count()}, {"harbor", harbor.dir.string()}});
  } else {
    std::cout << "ready" << std::endl;
  }
  if (arguments.detach) return falls.empty() ? kDone : kUserError;
  while (!was_interrupted() && std::cout) {  // if the reader of "ready" is gone, nobody else would stop the replicas
    for (const ReplicaId id : started.fallen()) std::cerr << "breakwater: " << started.describe_fall(id) << "\n";
    if (started.count() == 0) break;
    std::this_thread::sleep_for(std::chrono::milliseconds(100));
  }
  started.stop();
  return std::cout ? kDone : kUnknown;
}

}  // namespace

void add_start_command(Subcommand app, const GlobalOptions& options) {
  Subcommand command = app.add_subcommand("start", "start the harbor's local replicas; create the harbor if needed");
  const auto a = std::make_shared<StartArguments>();
  add_init_options(command, a->init);
  command.add_flag("--detach", a->detach, "return when a quorum answers");
  command.add_option("--byzantine", a->byzantine, "ID=STRATEGY[:key=value,...]: make this replica lie")
      .one_value_each_time();
  command.runs([&options, a] { return start(options, *a); });
}

}  // namespace breakwater::cli
