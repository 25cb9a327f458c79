// A restore from a backup uses slot numbers again. This tells the slots of one history from those of another.
#pragma once

#include <map>

#include "app/feed/event_text.hpp"

namespace breakwater::feed {

// A slot's *timeline* is the number of the configuration that began the last restore before it, or 0. Those numbers are
// never used twice. The indexes of a slot's events begin at its timeline times kIndexes, so an id names one event for
// ever.
struct RestoreHistory {
  static constexpr std::uint64_t kIndexes = 100'000'000;
  std::map<std::uint64_t, std::uint64_t> timelines;  // by the slot that was restored

  std::uint64_t timeline_of(std::uint64_t slot) const {
    const auto later = timelines.lower_bound(slot);
    return later == timelines.begin() ? 0 : std::prev(later)->second;
  }
  std::uint64_t latest() const { return timeline_of(UINT64_MAX); }
  // An id that comes after all events of the slot.
  EventId end_of(std::uint64_t slot) const { return {slot, (timeline_of(slot) + 1) * kIndexes - 1}; }
  // True for an id from a later restore than we have heard of. Then our own events may be the void ones.
  bool is_from_later_restore(EventId given) const {
    return given.index != EventId::kEnd && given.index / kIndexes > latest();
  }
  // Returns the position in the journal, or nothing if a restore has undone that event. A bare slot is taken on trust.
  std::optional<EventId> place_of(EventId given) const {
    if (given.index == EventId::kEnd || given == end_of(given.slot)) return EventId{given.slot};
    return given.index / kIndexes == timeline_of(given.slot) ? std::optional(given) : std::nullopt;
  }
  bool operator==(const RestoreHistory&) const = default;
};

}  // namespace breakwater::feed
