// A replica that fell behind the log window, or whose state is wrong, takes the state of a certified checkpoint from
// its peers instead of executing the slots up to it (OSDI '99, section 4.3; TOCS 2002, section 5.3). This part decides
// when to fetch, and which checkpoint. The engine's caller fetches and installs the state.
#pragma once

#include "pbft/checkpoints.hpp"
#include "pbft/liveness/peers.hpp"

namespace breakwater::pbft {

// The transitions:
//
//   idle       -> fetching     consider_fetch()
//   fetching   -> installing   fetched(), if the state is whole and still needed
//   fetching   -> idle         fetched() otherwise
//   installing -> idle         installed()
class StateFetch {
 public:
  StateFetch(const Config& config, const Recovered& recovered, const Clock& clock, Mode& mode, Decisions& decisions,
             const SlotLog& log, Archive& archive, OwnCheckpoints& own_checkpoints, const Checkpoints& checkpoints,
             const Peers& peers, Outbox& outbox)
      : config_(config),
        clock_(clock),
        mode_(mode),
        decisions_(decisions),
        log_(log),
        archive_(archive),
        own_checkpoints_(own_checkpoints),
        checkpoints_(checkpoints),
        peers_(peers),
        outbox_(outbox),
        state_bytes_(recovered.state_bytes) {}

  void tick(bool is_waiting_for_donor);
  void note_delivery();
  void note_state_bytes(std::uint64_t bytes) { state_bytes_ = bytes; }
  // Begins a fetch if one is needed, and none runs.
  void consider_fetch();
  // See Engine::fetched() and Engine::installed().
  void fetched(SequenceNumber sequence, bool whole);
  void installed(bool ok);

  bool is_installing() const { return stage_ == Stage::installing; }
  bool is_fetching() const { return stage_ == Stage::fetching; }
  // Whether to ask peers for decided slots. They would slow a fetch, but after a failed fetch they may be the only way.
  bool wants_slots() const { return !is_fetching() || without_donor_ > decisions_.delivered(); }

 private:
  enum class Stage : std::uint8_t { idle, fetching, installing };

  bool needs_state() const;
  Statement checkpoint_to_fetch() const;

  const Config& config_;
  const Clock& clock_;
  Mode& mode_;
  Decisions& decisions_;
  const SlotLog& log_;
  Archive& archive_;
  OwnCheckpoints& own_checkpoints_;
  const Checkpoints& checkpoints_;
  const Peers& peers_;
  Outbox& outbox_;
  Stage stage_ = Stage::idle;
  Statement checkpoint_{};                   // unless idle: the wanted checkpoint; a correct replica has signed it
  std::optional<SignedStatement> own_vote_;  // while installing: this replica's unsigned vote on that checkpoint
  SequenceNumber without_donor_;             // the checkpoint of the last fetch that failed
  std::uint64_t next_fetch_at_ = 0;          // no fetch begins before this tick
  std::uint64_t stuck_ticks_ = 0;  // ticks spent behind the stable checkpoint while no peer sent the next slot
  std::uint64_t state_bytes_;      // the size of the state at the last checkpoint, roughly
};

}  // namespace breakwater::pbft
