#include "node/events/event.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <nlohmann/json.hpp>

#include "core/assert.hpp"
#include "node/events/migration.hpp"
#include "node/events/parse_json.hpp"
#include "sdk/engines.hpp"

namespace breakwater::events {

namespace {

// Input is parsed only as this type. ordered_json is for output.
using Json = nlohmann::json;

enum class Source : std::uint8_t { replica, watcher_of_replica, watcher };
struct Type {
  Source source;
  bool is_notable;
  std::map<std::string, Value> fields;  // each with an empty value of its kind
};

// The event types and their fields. docs/integrate/events.md explains them, and a test compares its table with this
// one.
const std::map<std::string, Type, std::less<>>& types() {
  using enum Source;
  static const Value number = std::uint64_t{0}, text = std::string(), numbers = Numbers(), texts = Texts();
  const auto engines_with = [](std::map<std::string, Value> more) {
    for (const EngineDescriptor* engine : engines()) more.emplace(engine->name, number);
    return more;
  };
  const auto message_with = [](std::map<std::string, Value> more) {
    for (const char* name : {"peer", "author", "view", "slot"}) more.emplace(name, number);
    more.insert({{"kind", text}, {"digest", text}, {"detail", text}, {"slots", numbers}, {"digests", texts}});
    return more;
  };
  // clang-format off
  static const std::map<std::string, Type, std::less<>> kTypes = {
    {"proposed", {replica, false, {{"slot", number}, {"view", number}, {"digest", text}, {"commands", number},
                                   {"what", texts}, {"subjects", texts}}}},
    {"voted", {replica, false, {{"slot", number}, {"view", number}, {"digest", text}, {"phase", text}}}},
    {"decided", {replica, false, {{"slot", number}}}},
    {"executed", {replica, false, {{"slot", number}, {"digest", text}, {"commands", number}, {"what", texts},
                                   {"subjects", texts}}}},
    {"booked", {replica, false, {{"slot", number}, {"voyage", text}, {"suite", text}, {"booking", text},
                                 {"state", text}, {"until", number}}}},
    {"suites", {replica, false, {{"slot", number}, {"voyage", text}, {"suites", texts}, {"bookings", texts},
                                 {"closed", texts}, {"more", number}}}},
    {"view_left", {replica, false, {{"view", number}, {"next", number}, {"why", text}}}},
    {"sent", {replica, false, message_with({{"lie", text}, {"lie_rule", number}, {"fault", text}, {"rule", number},
                                           {"effect", text}})}},
    {"lost", {replica, false, message_with({{"why", text}, {"rule", number}})}},
    {"arrived", {replica, false, message_with({})}},
    {"refused", {replica, false, message_with({{"why", text}, {"stage", text}})}},
    {"quorum", {replica, false, {{"kind", text}, {"view", number}, {"slot", number}, {"digest", text}}}},
    {"request", {replica, false, {{"client", text}, {"digest", text}, {"fault", text}, {"rule", number},
                                  {"effect", text}, {"delay_ms", number}}}},
    {"reply", {replica, false, {{"client", text}, {"digest", text}, {"fault", text}, {"rule", number},
                                {"effect", text}, {"delay_ms", number}, {"slot", number}, {"answer", text},
                                {"outcome", text}, {"reason", text}, {"lie", text}}}},
    {"heard", {replica, true, {{"slot", number}, {"digest", text}, {"commands", number}, {"what", texts},
                               {"subjects", texts}, {"stamp_us", text}}}},
    {"convicted", {replica, true, {{"accused", number}, {"kind", text}, {"view", number}, {"slot", number},
                                   {"statements", texts}, {"signatures", texts}}}},
    {"status", {watcher_of_replica, false, {{"role", text}, {"view", number}, {"chosen", number},
                                            {"executed", number}, {"commands", number}, {"latency_us", number},
                                            {"waits_for", text}, {"strategy", text}, {"lies", number}, {"cut", numbers},
                                            {"slow", numbers}, {"suspects", numbers}, {"missed", number}}}},
    {"down", {watcher_of_replica, false, {}}},
    {"group", {watcher, true, {{"configuration", number}, {"name", text}, {"engine", text}, {"base", number},
                               {"members", numbers}, {"keys", texts}, {"first", number}, {"quorum", number},
                               {"faults", number}}}},
    {"audited", {watcher, false, {{"verdict", text}, {"from", number}, {"to", number}, {"sold_twice", number},
                                  {"accused", numbers}, {"detail", text}, {"voyages", texts}, {"suites", texts},
                                  {"buyers", texts}}}},
    {"verdict", {watcher, false, {{"verdict", text}, {"summary", text}, {"findings", texts}, {"convicted", numbers},
                                  {"liars", numbers}}}},
    {"contrast", {watcher, true, engines_with({{"strategy", text}, {"state", text}, {"detail", text}})}},
    {"note", {watcher, false, {{"text", text}}}},
  };
  // clang-format on
  return kTypes;
}

constexpr std::size_t kMaxItems = 256;                        // of a list
constexpr std::uint64_t kMaxTimeMs = std::uint64_t{1} << 52;  // a browser cannot show a later time

bool take(const Json& json, std::uint64_t& value) {
  if (json.is_number_unsigned()) value = json.get<std::uint64_t>();
  return json.is_number_unsigned();
}

bool take(const Json& json, std::string& value) {
  if (json.is_string()) value = json.get<std::string>();
  return json.is_string();
}

template <class Item>
bool take(const Json& json, std::vector<Item>& items) {
  if (!json.is_array() || json.size() > kMaxItems) return false;
  return std::ranges::all_of(json, [&](const Json& item) { return take(item, items.emplace_back()); });
}

bool take_field(const Json& object, const std::string& name, auto& value) {
  const auto found = object.find(name);
  return found != object.end() && take(*found, value);
}

}  // namespace

bool is_emitted_by_replica(const Event& event) { return types().at(event.type).source == Source::replica; }
bool is_notable(const Event& event) { return types().at(event.type).is_notable; }

std::string line_of(const Event& event, std::uint64_t n) {
  const Type& type = types().at(event.type);
  nlohmann::ordered_json json = {{"n", n}, {"t", event.ms}, {"type", event.type}};
  if (event.replica) json["replica"] = event.replica->value;
  for (const auto& [name, value] : event.fields) BW_ASSERT(type.fields.at(name).index() == value.index());
  for (const auto& [name, empty] : type.fields) {
    const auto given = event.fields.find(name);
    std::visit([&, key = name](const auto& value) { json[key] = value; },
               given == event.fields.end() ? empty : given->second);
  }
  return json.dump(-1, ' ', true, nlohmann::ordered_json::error_handler_t::replace);
}

std::expected<NumberedEvent, std::string> read_event(std::string_view line) {
  if (line.size() > Event::kMaxBytes) return std::unexpected("it is too long");
  const auto parsed = parse_json<Json>(line);
  if (!parsed) return std::unexpected("it " + parsed.error());
  const Json& json = *parsed;
  NumberedEvent read{};
  Event& event = read.event;
  if (!json.is_object() || !take_field(json, "n", read.n) || !take_field(json, "t", event.ms) ||
      !take_field(json, "type", event.type) || event.ms > kMaxTimeMs) {
    return std::unexpected("it is not a JSON object with n, t and type");
  }
  const auto type = types().find(event.type);
  if (type == types().end()) return std::unexpected("its type is unknown");
  if (type->second.source != Source::watcher) {
    std::uint64_t id = 0;
    if (!take_field(json, "replica", id) || id > UINT32_MAX) return std::unexpected("it names no replica");
    event.replica = ReplicaId(static_cast<std::uint32_t>(id));
  }
  event.fields = type->second.fields;
  for (auto& [name, value] : event.fields) {
    if (find_engine(name) != nullptr && !json.contains(name)) continue;  // its writer may not have had that engine
    if (is_later_field(event.type, name) && !json.contains(name)) continue;
    if (!std::visit([&, key = name](auto& target) { return take_field(json, key, target); }, value))
      return std::unexpected(fmt::format("its field '{}' is missing or wrong", name));
  }
  if (!json.contains("rule")) migrate(event);
  return read;
}

}  // namespace breakwater::events
