// Repairs a damaged store, if the damage affects only data that the replica may forget.
#pragma once

#include "store/content_check.hpp"
#include "store/store.hpp"

namespace breakwater {

// Returns the last damaged slot of the archive, if dropping the archive up to that slot repairs the store. This is safe
// because those slots are decided, the checkpoint holds their outcome, other replicas have them, and they contain no
// promise. They must be below the checkpoint, because the checkpoint's own slot is sent along with its state. Returns
// nothing if anything else is damaged or a record is missing; then the replica must not start.
std::optional<SequenceNumber> droppable_archive(const ContentCheck& check, SequenceNumber checkpoint);

// Drops the archive up to `last`, in transactions of a bounded size. After a crash, the next start finds the remaining
// damage and drops the rest. The archive never has a gap.
std::expected<void, StoreError> drop_archive(Store& store, SequenceNumber last);

// The checkpoint whose leaves the store holds; 0 when there is none yet.
std::expected<SequenceNumber, StoreError> checkpoint_of(const Store& store);
// The record that checkpoint_of() reads.
Record checkpoint_record(SequenceNumber checkpoint);

}  // namespace breakwater
