#include "gateway/feed/event_text.hpp"

#include <fmt/chrono.h>

#include <algorithm>
#include <array>
#include <ctime>
#include <utility>

namespace breakwater::feed {

namespace {
constexpr std::array kTypeNames = {"opened",         "extended",  "reserved",     "held",       "confirmed",
                                   "changed",        "cancelled", "hold_expired", "waitlisted", "suite_closed",
                                   "suite_reopened", "closed",    "prolonged"};
static_assert(kTypeNames.size() == static_cast<std::size_t>(booking::Event::Type::prolonged) + 1);

// JSON allows U+2028 and U+2029 in a string, but readers such as Python's splitlines() would end the line there.
void append_quoted(std::string& out, std::string_view text) {
  using Escape = std::pair<std::string_view, std::string_view>;
  static constexpr std::array<Escape, 4> kEscapes = {
      {{"\"", "\\\""}, {"\\", "\\\\"}, {"\u2028", "\\u2028"}, {"\u2029", "\\u2029"}}};
  const auto is_control = [](char c) { return static_cast<unsigned char>(c) < ' '; };
  const auto may_be_special = [&](char c) { return c == '"' || c == '\\' || c == '\xe2' || is_control(c); };

  out += '"';
  for (const char* special; (special = std::ranges::find_if(text, may_be_special)) != text.end();) {
    out.append(text.begin(), special);
    text = {special, text.end()};
    const auto escape = std::ranges::find_if(kEscapes, [&](const Escape& e) { return text.starts_with(e.first); });
    if (escape != kEscapes.end()) out += escape->second;
    else out += is_control(*special) ? ' ' : *special;
    text.remove_prefix(escape != kEscapes.end() ? escape->first.size() : 1);
  }
  out.append(text) += '"';
}
}  // namespace

JsonObject& JsonObject::text(std::string_view key, std::string_view value) {
  append_quoted(raw(key, "").out_, value);
  return *this;
}

JsonObject& JsonObject::raw(std::string_view key, std::string_view json) {
  constexpr std::size_t kUsualBytes = 255;
  if (out_.empty()) out_.reserve(kUsualBytes);
  out_.append(out_.empty() ? "{\"" : ",\"").append(key).append("\":").append(json);
  return *this;
}

std::string json_text(std::string_view text) {
  std::string out;
  append_quoted(out, text);
  return out;
}

JsonObject& JsonObject::texts(std::string_view key, std::span<const std::string> values) {
  std::string array = "[";
  for (const std::string& value : values) add_item(array, json_text(value));
  return raw(key, array += ']');
}

// All events of a slot have the same time, so this function caches its last result.
std::string iso_time(std::uint64_t us) {
  thread_local std::pair<std::optional<std::uint64_t>, std::string> last;
  if (std::exchange(last.first, us) == us) return last.second;
  const auto seconds = static_cast<std::time_t>(us / 1'000'000);
  return last.second = fmt::format("{:%FT%T}.{:06}Z", fmt::gmtime(seconds), us % 1'000'000);
}

std::string event_json(const booking::Event& event, EventId id, AgreedTime time, const ClientNames& names) {
  const auto owner = event.owner ? names.find(*event.owner) : names.end();
  const std::string_view client = owner == names.end() ? std::string_view() : owner->second;
  JsonObject json;
  json.text_or_null("id", id.index == EventId::kEnd ? "" : id.text()).number("slot", id.slot);
  json.text("time", iso_time(time.value)).text("type", kTypeNames[static_cast<std::size_t>(event.type)]);
  json.text("voyage", event.voyages.at(0)).texts("voyages", event.voyages);
  json.text_or_null("class", event.suite_class).text_or_null("suite", event.suite);
  json.text_or_null("booking", event.booking.value_or("")).text_or_null("client", client);
  if (event.hold_expires_us != 0) json.text("hold_expires", iso_time(event.hold_expires_us));
  if (!event.from_suite.empty()) {
    json.text("from_voyage", event.from_voyages.at(0)).texts("from_voyages", event.from_voyages);
    json.text("from_suite", event.from_suite);
  }
  if (!event.suites.empty()) json.texts("suites", event.suites);
  return json.close();
}

std::string with_id(std::string_view json, EventId id) {
  constexpr std::string_view kStart = R"({"id":")";
  return fmt::format("{}{}/{}{}", kStart, id.slot, id.index, json.substr(json.find('"', kStart.size())));
}

std::string heartbeat_json(EventId end, bool is_connected, bool is_within_slot) {
  return JsonObject()
      .text("type", "heartbeat")
      .number("slot", is_within_slot && end.slot > 0 ? end.slot - 1 : end.slot)
      .text("after", end.text())
      .raw("connected", is_connected ? "true" : "false")
      .close();
}

}  // namespace breakwater::feed
