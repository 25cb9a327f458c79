// Lets a learner and a member tell whether they have the same history (docs/design/reconfig.md, "A reader's history").
#pragma once

#include <map>

#include "core/engine/ready.hpp"

namespace breakwater {

// Equal on all correct replicas and learners that have executed `slot`. A digest is zero if its maker does not know it.
struct HistoryDigest {
  SequenceNumber slot;
  Digest batch = {};    // the digest of that slot's batch
  Digest history = {};  // a hash chain over the last checkpoint's root and all batches since

  static HistoryDigest of_batch(const Committed& slot);
  // Whether the two histories differ. The caller guarantees that both digests are for the same slot.
  bool contradicts(const HistoryDigest& other) const;
};

// The history digests of the last slots. One thread.
class RecentHistoryDigests {
 public:
  // Call it for each slot in order, beginning with slot 1 or after a checkpoint.
  void add_slot(const Committed& slot);
  void add_checkpoint(SequenceNumber slot, const Digest& root);
  std::optional<HistoryDigest> find(SequenceNumber slot) const;

 private:
  std::map<SequenceNumber, HistoryDigest> by_slot_;
};

}  // namespace breakwater
