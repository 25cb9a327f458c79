// Formats booking events as lines of JSON.
#pragma once

#include <chrono>
#include <map>
#include <span>
#include <string>

#include "booking/event.hpp"
#include "gateway/feed/position.hpp"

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

using ClientNames = std::map<ClientId, std::string>;

// Returns one line of JSON, without the newline. An event that only describes a snapshot of the state has no id.
std::string event_json(const booking::Event& event, EventId id, AgreedTime time, const ClientNames& names);
// Gives a line of event_json() that has an id another one.
std::string with_id(std::string_view json, EventId id);
// Says that all events up to `end` have been sent. If `end` is within a slot, the line names the slot before.
std::string heartbeat_json(EventId end, bool is_connected, bool is_within_slot = false);
inline constexpr std::chrono::seconds kHeartbeatInterval{5};

}  // namespace breakwater::feed
