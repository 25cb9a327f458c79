// The slots for which a replica has voted, but which it has not archived. A client may have their results already: the
// archive is written a little later, and other replicas may have learned of the decision first.
#pragma once

#include "sdk/audit/audited_group.hpp"

namespace breakwater::audit {

// Returns them from the journal, in order, from the slot after `after`. Under PBFT a record is a prepared certificate
// and a blob with the batch. Under Raft it is an entry of the log, in the layout of the archive.
std::expected<std::vector<Bytes>, StoreError> read_undecided(const Store& store, SequenceNumber after);

// Returns nothing if the record does not decode, or if its certificate does not hold in `period`. The result has no
// commits.
std::optional<DecidedSlot> verified_undecided(ByteView record, const Period& period);

}  // namespace breakwater::audit
