// What a running replica keeps for the repair of its store.
#pragma once

#include "replica/reconfig/membership/reconfigurator.hpp"
#include "replica/replica.hpp"
#include "store/damage/raw_store.hpp"
#include "store/damage/scrubber.hpp"
#include "store/wal/wal_disk.hpp"

namespace breakwater {

// Ends all writes to `disk`. Returns nothing if the store is no longer in its place, because memory then describes
// other files.
inline std::optional<FoundDamage> abandon_store(WalDisk& disk, const Reconfigurator& reconfigurator,
                                                const StoreDamage& damage) {
  if (!disk.check_in_place()) return std::nullopt;
  FoundDamage found{damage.what, disk.abandon()};
  if (Replica* const replica = reconfigurator.replica()) {
    for (Record& leaf : replica->leaves_for(damage.leaf_holes))
      found.memory.insert(std::make_shared<Record>(std::move(leaf)));
  }
  return found;
}

}  // namespace breakwater
