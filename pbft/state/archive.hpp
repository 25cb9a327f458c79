// Writes delivered slots to Table::archive, for lagging peers and for audits.
#pragma once

#include <vector>

#include "core/engine/engine.hpp"
#include "core/engine/outbox.hpp"
#include "pbft/state/slot_log.hpp"

namespace breakwater::pbft {

// A delivered slot is one that the engine has handed out for execution. No message waits for its record, because the
// journal holds the votes. So records are written in groups, with a transaction that happens anyway.
class Archive {
 public:
  Archive(const Config& config, const Recovered& recovered, const Decisions& decisions, const SlotLog& log,
          Outbox& outbox)
      : config_(config),
        decisions_(decisions),
        log_(log),
        outbox_(outbox),
        first_served_(recovered.archived_from),
        oldest_(recovered.oldest_archived) {}

  // Adds the slot that was just delivered, and drops the slots beyond the retention, even from before a state transfer.
  void add(const Decision& decision);
  // Makes the waiting records join the next transaction. Call it if that holds a checkpoint, or erases journal slots.
  void join_next_transaction() { is_due_ = true; }
  // Records that have waited for a whole tick get a transaction of their own.
  void tick();
  void finish_round();
  // The store has dropped the slots below `first`, because it ran out of space.
  void note_dropped_below(SequenceNumber first) { first_served_ = std::max(first_served_, first); }

  // Returns the Install effect for a fetched checkpoint. It says which archived slots the store must keep.
  Install prepare_install(const Statement& checkpoint);
  void restart_after(SequenceNumber installed);

  SequenceNumber first_served() const { return first_served_; }

 private:
  struct Unwritten {
    SequenceNumber slot;  // the slot whose delivery caused the record
    Record record;
  };
  void write();
  SequenceNumber first_to_keep(SequenceNumber last) const;

  const Config& config_;
  const Decisions& decisions_;
  const SlotLog& log_;
  Outbox& outbox_;
  std::vector<Unwritten> unwritten_;  // in the order of their slots
  bool is_due_ = false;               // whether unwritten_ goes with the next transaction
  SequenceNumber first_served_;       // the archive has every delivered slot from here on; 0 if it has none
  SequenceNumber oldest_;             // no older slot is on the disk
};

}  // namespace breakwater::pbft
