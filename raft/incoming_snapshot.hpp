// The snapshot that a follower fetches from its peers, and then installs (dissertation, chapter 5).
#pragma once

#include "core/assert.hpp"
#include "core/engine/ready.hpp"

namespace breakwater::raft {

// A follower takes one snapshot at a time. These are the only transitions, and each method asserts its own:
//
//   none       -> fetching     begin_fetch()     the leader has offered a snapshot
//   fetching   -> installing   begin_install()   the whole state has arrived
//   fetching   -> none         end_fetch()       the fetch has failed, or the follower no longer wants the snapshot
//   installing -> none         end_install()     the store has answered, or the follower campaigns
//
// One thread.
class IncomingSnapshot {
 public:
  bool is_fetching() const { return state_ == State::fetching; }
  bool is_installing() const { return state_ == State::installing; }
  // The snapshot in progress, and its term. The caller guarantees that one is being fetched or installed.
  const Snapshot& snapshot() const { return snapshot_; }
  ViewNumber term() const { return term_; }

  void begin_fetch(Snapshot snapshot, ViewNumber term) {
    change(State::none, State::fetching);
    snapshot_ = std::move(snapshot);
    term_ = term;
  }
  void begin_install() { change(State::fetching, State::installing); }
  void end_fetch() { change(State::fetching, State::none); }
  void end_install() { change(State::installing, State::none); }

 private:
  enum class State { none, fetching, installing };

  void change(State from, State to) {
    BW_ASSERT(state_ == from);
    state_ = to;
    if (to == State::none) snapshot_ = {};  // frees the snapshot's archived slot, which may be large
  }

  State state_ = State::none;
  Snapshot snapshot_;  // as the leader offered it; empty in the state `none`
  ViewNumber term_;    // of the snapshot's slot
};

}  // namespace breakwater::raft
