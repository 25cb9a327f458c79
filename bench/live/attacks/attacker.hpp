// Runs the attacking desks in a separate process. This separates their own cost from their effect on the group. They
// also cannot take file descriptors or memory from the honest load.
#pragma once

#include "bench/attack.hpp"
#include "sdk/config/cluster_dir.hpp"

namespace breakwater {

// Owns the child process `breakwater bench --attacker NAME`. The child ends when its input ends, so it also ends when
// this process does. One thread.
class AttackerProcess {
 public:
  // The attacker starts its preparation, which already affects the group. Throws UserError.
  AttackerProcess(const ClusterDir& cluster, const bench::Attack& attack);
  ~AttackerProcess();
  AttackerProcess(const AttackerProcess&) = delete;
  AttackerProcess& operator=(const AttackerProcess&) = delete;

  // Both throw ExperimentFailed if the attacker has ended. is_ready() never waits.
  bool is_ready();
  void attack();
  // Returns what the attacker sent since attack(). Throws ExperimentFailed if the attacker does not report.
  bench::FloodFigures stop();

  pid_t pid() const { return pid_; }

 private:
  [[noreturn]] void failed() const;

  std::filesystem::path log_;
  int channel_ = -1;  // a socket: the attacker's stdin, which also carries its answers
  pid_t pid_ = -1;
};

// How long the attacker may take to become ready, even if the group is slow.
std::chrono::seconds preparation_timeout(const bench::Attack& attack);

// Runs in the child process: attacks the cluster until stdin ends. Throws UserError.
void run_attacker(const ClusterDir& cluster, const std::string& attack);

}  // namespace breakwater
