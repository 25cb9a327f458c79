// Formats booking events as lines of JSON, and defines the ids by which a reader of the feed names its position.
#pragma once

#include <chrono>
#include <compare>
#include <map>
#include <span>
#include <string>

#include "booking/event.hpp"

namespace breakwater::feed {

// Builds one JSON object without a tree. It is only for the hot read path (booking reads and event lines); all other
// code uses nlohmann-json. Keys need no escaping, and texts must be UTF-8.
class JsonObject {
 public:
  JsonObject& text(std::string_view key, std::string_view value);
  JsonObject& text_or_null(std::string_view key, std::string_view value) {
    return value.empty() ? raw(key, "null") : text(key, value);
  }
  JsonObject& texts(std::string_view key, std::span<const std::string> values);
  JsonObject& number(std::string_view key, std::uint64_t value) { return raw(key, std::to_string(value)); }
  JsonObject& raw(std::string_view key, std::string_view json);
  std::string close() { return std::move(out_ += '}'); }

 private:
  std::string out_;
};
std::string json_text(std::string_view text);
// Appends to a JSON array that has begun with '['.
inline void add_item(std::string& array, std::string_view json) { (array += array.size() > 1 ? "," : "") += json; }

// Agreed time as "2030-01-31T12:00:00.000000Z".
std::string iso_time(std::uint64_t us);

// The position of an event. Without an index, it stands for the end of the slot.
struct EventId {
  static constexpr std::uint64_t kEnd = INT64_MAX;  // SQL has no larger number
  std::uint64_t slot = 0, index = kEnd;

  // Takes "SLOT" or "SLOT/INDEX".
  static std::optional<EventId> parse(std::string_view text);
  std::string text() const;  // "SLOT/INDEX"
  auto operator<=>(const EventId&) const = default;
};

// The event ids of one group. In a restored group, the indexes of each slot begin at a number derived from the group's
// id. So a gateway can refuse an event id from another group, even from a second restore of the same export.
struct EventIds {
  static constexpr std::uint64_t kIndexes = 100'000'000;  // how many indexes one slot has
  std::uint64_t first_index = 0;                          // a multiple of kIndexes
  // A learner that has discarded a wrong log had given out ids up to this slot, so it uses other indexes for them now.
  std::uint64_t discarded_to = 0, first_rebuilt_index = 0;

  bool is_rebuilt(std::uint64_t slot) const { return slot > 0 && slot <= discarded_to; }
  std::uint64_t first_index_of(std::uint64_t slot) const {
    return is_rebuilt(slot) ? first_rebuilt_index : first_index;
  }
  // An id that comes after all events of the slot.
  EventId end_of(std::uint64_t slot) const { return {slot, first_index_of(slot) + kIndexes - 1}; }
  // Returns the position in the journal, or nothing if `given` may be from another group or from a discarded log.
  std::optional<EventId> position_of(EventId given) const {
    if ((given.index == EventId::kEnd && !is_rebuilt(given.slot)) || given == end_of(given.slot))
      return EventId{given.slot};
    return given.index / kIndexes == first_index_of(given.slot) / kIndexes ? std::optional(given) : std::nullopt;
  }
  // Says why position_of() returns nothing.
  const char* why_refused(EventId given) const {
    return is_rebuilt(given.slot) ? "that position may be in a history that the group does not have"
                                  : "that id belongs to another group, such as the one before a restore";
  }
  bool operator==(const EventIds&) const = default;
};

// A restored group's slots begin at the time of its plan, in microseconds. So a slot number that looks like such a
// time, and is far ahead of this group's last slot, comes from a later restore.
inline bool is_of_later_restore(EventId given, std::uint64_t group_slot) {
  constexpr std::uint64_t kYear2001 = 1'000'000'000'000'000, kFarAhead = 10'000;
  return given.index == EventId::kEnd && given.slot > std::max(kYear2001, group_slot + kFarAhead);
}

using ClientNames = std::map<ClientId, std::string>;

// Returns one line of JSON, without the newline. An event that only describes a snapshot of the state has no id.
std::string event_json(const booking::Event& event, EventId id, AgreedTime time, const ClientNames& names);
// Says that all events up to `end` have been sent. If `end` is within a slot, the line names the slot before.
std::string heartbeat_json(EventId end, bool is_connected, bool is_within_slot = false);
inline constexpr std::chrono::seconds kHeartbeatInterval{5};

}  // namespace breakwater::feed
