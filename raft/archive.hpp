// Writes committed slots to the store's archive (Table::archive), and tracks which of them are on the disk.
#pragma once

#include <vector>

#include "core/engine/engine.hpp"
#include "core/engine/outbox.hpp"
#include "raft/entry.hpp"

namespace breakwater::raft {

// The journal already holds each committed entry. So the archive's records need no sync of their own, and wait to join
// a later transaction. One thread.
class Archive {
 public:
  Archive(std::uint64_t retention, const Recovered& recovered)
      : retention_(retention),
        oldest_(recovered.oldest_archived),
        first_(recovered.archived_from),
        last_written_(recovered.delivered),
        last_added_(recovered.delivered) {}

  // Adds the next slot, and drops slots that are beyond the retention. The caller guarantees that there is no gap.
  void add(SequenceNumber n, const Entry& entry);
  // Call when a snapshot has replaced all slots. Only the snapshot's own slot `n` is on the disk.
  void restart_at(SequenceNumber n);
  // The store has dropped the slots before `start`, because it ran out of space.
  void note_dropped_before(SequenceNumber start) { first_ = std::max(first_, start); }

  // Puts the waiting records into the outbox's transaction.
  void write(Outbox& outbox);
  // Like write(), but only if the outbox has a transaction anyway, and the records are due or many.
  void join_transaction(Outbox& outbox);
  // Makes the records join the next transaction.
  void make_due() { is_due_ = true; }
  // Makes the waiting records due. Those that were due at the last tick get a transaction of their own.
  void tick(Outbox& outbox);

  // Whether the archive can serve a follower whose next slot is `n`.
  bool reaches_back_to(SequenceNumber n) const { return first_.value != 0 && n >= first_; }
  SequenceNumber last_written() const { return last_written_; }

 private:
  const std::uint64_t retention_;
  // The oldest slot on the disk. It may be below `first_`: a learner keeps the slots below a state that it installs.
  SequenceNumber oldest_;
  SequenceNumber first_;           // no slot is missing from here to `last_added_`; 0 while the archive is empty
  SequenceNumber last_written_;    // the slots up to here are on the disk, or in a transaction under way
  SequenceNumber last_added_;      // at least `last_written_`
  std::vector<Record> unwritten_;  // the slots after `last_written_`, and the erasures of expired slots
  bool is_due_ = false;            // the next transaction or tick writes `unwritten_`
};

}  // namespace breakwater::raft
