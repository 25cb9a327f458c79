// The records in Table::meta that hold a store's configuration, whether its replica votes there, and the chain.
#pragma once

#include "replica/reconfig/chain.hpp"
#include "store/store.hpp"

namespace breakwater {

// A store without this record has voted in the first configuration from the beginning.
struct MembershipRecord {
  Digest chain_entry;  // the name of the configuration that decides the slot after the store's state
  bool votes;          // the journal holds all that this replica has promised in that configuration
  // The replica has taken part in deciding the slots from this one on; it got earlier ones from others. 0: none yet.
  SequenceNumber votes_from;
  bool operator==(const MembershipRecord&) const = default;
};
Record membership_record(const MembershipRecord& membership);
std::expected<MembershipRecord, StoreError> membership_of(const Store& store);

Record reconfiguration_record(const Reconfiguration& reconfiguration);
// Returns the store's reconfigurations in order, unchecked.
std::expected<std::vector<Reconfiguration>, StoreError> reconfigurations_of(const Store& store);

// Returns an error if `store` has a state from before the chain's switch to a protocol version that this program runs.
// To load that state and go on would execute slots under the wrong rules. A store without a state can fetch a later
// one.
std::expected<void, StoreError> refuse_outdated_state(const Store& store, const Chain& chain);

}  // namespace breakwater
