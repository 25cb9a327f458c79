// The records in Table::meta that hold a store's configuration, whether its replica votes there, and the chain.
#pragma once

#include "replica/reconfig/chain.hpp"
#include "store/store.hpp"

namespace breakwater {

// A store without this record has voted in the first configuration from the beginning.
struct MembershipRecord {
  Digest chain_entry;  // the digest that identifies the configuration of the next slot to execute
  bool votes;          // whether the replica votes there; the journal then holds all its promises
  // The replica has taken part in deciding the slots from this one on; it got earlier ones from others. 0: none yet.
  SequenceNumber votes_from;
  bool operator==(const MembershipRecord&) const = default;
};
Record membership_record(const MembershipRecord& membership);
std::expected<MembershipRecord, StoreError> membership_of(const Store& store);

Record reconfiguration_record(const Reconfiguration& reconfiguration);
// Returns the store's reconfigurations in order, unchecked.
std::expected<std::vector<Reconfiguration>, StoreError> reconfigurations_of(const Store& store);

}  // namespace breakwater
