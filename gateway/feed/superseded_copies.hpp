// Up to release 4.0.0, each database had a learner of its own, followers/database-*, which outlived it. Now all runs of
// `changes` share one.
#pragma once

#include "gateway/feed/journal.hpp"

namespace breakwater::feed {

// Removes those copies that no process uses, and that hold nothing beyond `journal`. Any other may be the only record
// of bookings that the group has lost, so it stays, as does one that cannot be read. `first_slot` is that of EventIds.
void remove_superseded_copies(const std::filesystem::path& followers, Journal& journal, std::uint64_t first_slot);

}  // namespace breakwater::feed
