// One trace event, and its line of JSON. node/events/ records what replicas do, in one format for live groups and the
// simulator (docs/integrate/events.md). Nothing in the protocol depends on it.
#pragma once

#include <expected>
#include <map>
#include <optional>
#include <string>
#include <variant>
#include <vector>

#include "core/ids.hpp"

namespace breakwater::events {

using Numbers = std::vector<std::uint64_t>;
using Texts = std::vector<std::string>;
using Value = std::variant<std::uint64_t, std::string, Numbers, Texts>;

struct Event {
  static constexpr std::size_t kMaxBytes = 32 * 1024;  // the longest line of JSON

  std::string type;                  // a row of the table in event.cpp
  std::uint64_t ms = 0;              // since 1970
  std::optional<ReplicaId> replica;  // the replica that it is about; absent if it is about the group
  std::map<std::string, Value> fields = {};

  // These return a field's value. The caller guarantees that the event has the field.
  std::uint64_t number(const std::string& name) const { return std::get<std::uint64_t>(fields.at(name)); }
  const std::string& text(const std::string& name) const { return std::get<std::string>(fields.at(name)); }
};

// True if a replica may emit such an event about itself. The other types come from a gateway or the simulator.
bool is_emitted_by_replica(const Event& event);
// True for rare, important events, which a buffer keeps even when many ordinary ones follow.
bool is_notable(const Event& event);

// Returns the event as one line of JSON in ASCII, without the newline. `n` is the event's position in its stream.
std::string line_of(const Event& event, std::uint64_t n);

struct NumberedEvent {
  std::uint64_t n;
  Event event;
};
// Parses a line from an untrusted source. The event has exactly the fields of its type. The error is a few words.
std::expected<NumberedEvent, std::string> read_event(std::string_view line);

template <class Ids>
Numbers numbers_of(const Ids& ids) {
  Numbers numbers;
  for (const ReplicaId id : ids) numbers.push_back(id.value);
  return numbers;
}

// The same counts with each id as a text, as the keys of a JSON object need it.
inline std::map<std::string, std::uint64_t> counts_by_id(const std::map<ReplicaId, std::uint64_t>& counts) {
  std::map<std::string, std::uint64_t> by_text;
  for (const auto& [id, count] : counts) by_text[std::to_string(id.value)] = count;
  return by_text;
}

}  // namespace breakwater::events
