// Executes a group's slots again, up to the last one: from its first slot as far as the archives lead, and otherwise
// from a trusted checkpoint. docs/operate/audit.md says what that proves.
#pragma once

#include <memory>

#include "audit/checked_replay.hpp"
#include "audit/state_comparator.hpp"
#include "audit/trusted_root.hpp"
#include "audit/uncertainty.hpp"

namespace breakwater::audit {

// Slots that were executed in one run, and checked. There are none if `to` equals `after`.
struct RecomputedSlots {
  SequenceNumber after, to;
  bool is_from_checkpoint;  // the state after slot `after` was loaded and checked; otherwise the group began with it

  // Whether it has all slots above `base`, up to `last`.
  bool covers(SequenceNumber base, SequenceNumber last) const { return after <= base && last <= to; }
};

// Call prepare(), then replay_for() with each store that the audit walks, and then finish(). The replicas may be
// running. One thread; `group`, the stores and the references in `Outputs` must outlive it.
class Recomputation {
 public:
  struct Outputs {
    Violations& violations;
    StateComparator& states;                        // gets the roots that finish() computes
    std::vector<Uncertainty>& uncertainties;        // gets what keeps a recomputed state from being trusted
    std::function<Findings&(ReplicaId)> damage_in;  // a member's store
  };
  Recomputation(const AuditedGroup& group, MemberStores members, Outputs outputs);

  // Loads a checkpoint now, if the archives seem to need one. A running replica keeps only its latest checkpoint, which
  // will soon be beyond the slots that the audit has read.
  void prepare();
  // Returns a replay from the group's first slot, to walk `store` with. It is valid until the next call.
  CheckedReplay& replay_for(const Store& store);

  // What the walks have read.
  struct History {
    std::vector<const Store*> stores;
    std::function<bool(const StoredSlot&)> has;  // whether this slot was read, and was decided in only this way
    SequenceNumber last;
  };
  // Executes the slots that no walk has reached. Returns all runs of recomputed slots, in order.
  std::vector<RecomputedSlots> finish(const History& history);

  // True if the last run has stopped at the end of a configuration whose successor no store knows yet.
  bool has_reached_end() const { return has_reached_end_; }
  // False for a service of one's own, whose rules the audit does not know.
  bool knows_service() const { return knows_service_; }

 private:
  using ReplayPtr = std::unique_ptr<CheckedReplay>;

  ReplayPtr new_replay() const { return std::make_unique<CheckedReplay>(group_, out_.violations); }
  void keep_if_furthest(ReplayPtr replay);
  ReplayPtr from_oldest_checkpoint(const MemberStores& holders, SequenceNumber lowest, SequenceNumber highest);
  ReplayPtr from_checkpoint(ReplicaId holder, SequenceNumber n);
  void advance(CheckedReplay& checked, const History& history);
  void execute_again(Replay& first_run, const History& history);

  const AuditedGroup& group_;
  const MemberStores members_;
  Outputs out_;
  ReplayPtr shared_;    // for all stores that hold one and the same history
  ReplayPtr own_;       // for the store that is being walked, if it is not among those
  ReplayPtr furthest_;  // the earlier `own_` that got furthest, if it got further than `shared_`
  ReplayPtr prepared_;
  std::set<std::pair<ReplicaId, SequenceNumber>> unusable_;  // the checkpoints whose leaves could not be loaded
  const bool knows_service_;
  bool has_reached_end_ = false;
};

}  // namespace breakwater::audit
