// What must always hold in a correct server, whatever others send. Dissertation, figures 3.1 and 3.2.
#pragma once

#include <optional>

#include "raft/config.hpp"
#include "raft/log.hpp"

namespace breakwater::raft {

// Checks each state, and its change from the state before. One thread.
class Invariants {
 public:
  struct State {
    ViewNumber term;
    std::optional<ReplicaId> voted_for;
    bool is_leader = false;
    SequenceNumber commit_index, last_applied;
  };

  // Returns the rule that is broken, or null. It reads all entries only with Config::checks_all_invariants.
  const char* check(const Config& config, const State& now, const Log& log);

 private:
  const char* check_change(const State& now, const Log& log) const;

  State before_;
  SequenceNumber last_;  // the log's last index at the previous check
  ViewNumber last_term_;
  std::optional<ViewNumber> committed_term_;  // the term of the entry at before_.commit_index
};

}  // namespace breakwater::raft
