// The copies of the log that all runs of `changes` share: followers/changes-N. Up to release 4.0.0, each database had a
// copy of its own, followers/database-*, which outlived it.
#pragma once

#include "gateway/feed/journal.hpp"

namespace breakwater::feed {

inline constexpr const char* kSharedCopy = "changes";

// The copies, used or not, whose journal has that slot and the events after it. The shared ones come first.
std::vector<std::filesystem::path> copies_with_slot(const std::filesystem::path& followers, std::uint64_t slot);

// Returns such a copy that no process uses, or an empty path. A database's copy becomes a shared one. A reader needs
// this because a new copy begins at the group's last checkpoint, if the group has pruned its log.
std::filesystem::path choose_copy(const std::filesystem::path& followers, std::uint64_t slot);

// Removes the databases' copies that no process uses, and that hold nothing beyond `journal`. Any other may be the only
// record of bookings that the group has lost, so it stays, as does one that cannot be read.
void remove_superseded_copies(const std::filesystem::path& followers, Journal& journal);

}  // namespace breakwater::feed
