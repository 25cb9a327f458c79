// Desks that attack a measured group, in a process of their own: what they cost is told apart from what they do to the
// group, and whatever becomes of them takes no descriptor or memory from the honest load.
#pragma once

#include "bench/attack.hpp"
#include "harbor/harbor.hpp"

namespace breakwater {

// Owns the process: `breakwater bench --attacker NAME`, which ends with its input, and so with this one too. One
// thread.
class AttackerProcess {
 public:
  // It prepares itself, which the group notices. Throws UserError.
  AttackerProcess(const Harbor& harbor, const bench::Attack& attack);
  ~AttackerProcess();
  AttackerProcess(const AttackerProcess&) = delete;
  AttackerProcess& operator=(const AttackerProcess&) = delete;

  // Both throw ExperimentFailed when it has ended; is_ready() never waits.
  bool is_ready();
  void attack();
  // What it did since then. Throws ExperimentFailed when it does not say.
  bench::FloodFigures stop();

  pid_t pid() const { return pid_; }

 private:
  [[noreturn]] void failed() const;

  std::filesystem::path log_;
  int channel_ = -1;  // a socket: its stdin, on which it answers too
  pid_t pid_ = -1;
};

// The other side: plays the attack on the harbor until its input ends. Throws UserError.
void play_attacker(const Harbor& harbor, const std::string& attack);

}  // namespace breakwater
