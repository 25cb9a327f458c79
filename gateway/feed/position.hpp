// The ids of events, and the positions from which a reader of the feed goes on.
//
// A slot's number does not tell two logs apart, as when all replicas have gone back to a copy. So an id that leaves the
// program carries its slot's *mark*: 36 bits of the digest of that slot's batch. A batch holds a time and the clients'
// random numbers, so two logs that have parted never get the same batch again.
#pragma once

#include <compare>
#include <cstdint>
#include <optional>
#include <string>

#include "core/bytes.hpp"

namespace breakwater::feed {

// Without an index, it stands for the end of the slot.
struct EventId {
  static constexpr std::uint64_t kEnd = INT64_MAX;        // SQL has no larger number
  static constexpr std::uint64_t kIndexes = 100'000'000;  // how many indexes one slot has
  std::uint64_t slot = 0, index = kEnd;

  // Takes "SLOT" or "SLOT/INDEX".
  static std::optional<EventId> parse(std::string_view text);
  std::string text() const;  // "SLOT/INDEX"
  auto operator<=>(const EventId&) const = default;
};

// A learner does not know the mark of a slot that it has not executed, such as the one where it took a checkpoint.
using Mark = std::uint64_t;
inline constexpr Mark kNoMark = 0;
// `batch` is HistoryDigest::batch, or zero if that is not known. A slot without a batch keeps the `previous` mark.
Mark mark_of(const Digest& batch, Mark previous);
// Puts the mark into the index, in the place of all but its last eight digits.
EventId with_mark(EventId id, Mark mark);

// A place in a learner's journal, and the history that it belongs to. A slot that a user gives has no mark.
struct Position {
  EventId id;
  Mark mark = kNoMark;
  bool operator==(const Position&) const = default;
};

// The indexes in one learner's journal, which are also the ids of events without a mark. In a restored group, the
// indexes of each slot begin at a number derived from the group's id, so that they differ from those of any other
// group.
struct EventIds {
  std::uint64_t first_slot = 0;   // a restored group's log begins after this slot
  std::uint64_t first_index = 0;  // a multiple of EventId::kIndexes
  // A learner that has discarded a wrong log had given out ids up to this slot, so it uses other indexes for them now.
  std::uint64_t discarded_to = 0, first_rebuilt_index = 0;

  bool is_rebuilt(std::uint64_t slot) const { return slot > 0 && slot <= discarded_to; }
  // Whether position_of() refuses an id of this slot because of a discarded log. Otherwise it is of another group.
  bool was_discarded(std::uint64_t slot) const { return is_rebuilt(slot) && slot > first_slot; }
  std::uint64_t first_index_of(std::uint64_t slot) const {
    return is_rebuilt(slot) ? first_rebuilt_index : first_index;
  }
  // An id that comes after all events of the slot.
  EventId end_of(std::uint64_t slot, Mark mark = kNoMark) const {
    return with_mark({slot, first_index_of(slot) + EventId::kIndexes - 1}, mark);
  }
  // Returns nothing if `given` may be from another group or from a discarded log. Journal::standing_of() judges a mark.
  std::optional<Position> position_of(EventId given) const;
  bool operator==(const EventIds&) const = default;
};

// A restored group's slots begin at the time of its plan, in microseconds. So a slot number that looks like such a
// time, and is far ahead of this group's last slot, comes from a later restore.
inline bool is_of_later_restore(EventId given, std::uint64_t group_slot) {
  constexpr std::uint64_t kYear2001 = 1'000'000'000'000'000, kFarAhead = 10'000;
  return given.slot > std::max(kYear2001, group_slot + kFarAhead);
}

inline constexpr const char* kOfOtherHistory = "that position may be in a history that the group does not have";
inline constexpr const char* kOfOtherGroup = "that id belongs to another group, such as the one before a restore";

}  // namespace breakwater::feed
