// The parts of a store that both its replica and a repair work with: the checkpoint, the archive and the first state.
#pragma once

#include "store/content_check.hpp"
#include "store/store.hpp"

namespace breakwater {

// Returns the erasures of the oldest archived slots up to `last`, as many as suit one transaction. So a caller that
// repeats this until there are none never leaves a gap. Returns nothing if the store fails.
std::optional<std::vector<Record>> erasures_up_to(const Store& store, SequenceNumber last);

// The checkpoint whose leaves the store holds; 0 when there is none yet.
std::expected<SequenceNumber, StoreError> checkpoint_of(const Store& store);
// The record that checkpoint_of() reads.
Record checkpoint_record(SequenceNumber checkpoint);

}  // namespace breakwater
