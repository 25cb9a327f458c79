#include "gateway/http/body.hpp"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <cmath>
#include <set>

#include "booking/names.hpp"
#include "breakwater/booking_results.hpp"
#include "node/events/parse_json.hpp"

namespace breakwater::gateway {

namespace {

// The largest integer that JSON carries exactly. Above it, the caller's library may have rounded (RFC 7493, §2.2).
constexpr std::uint64_t kMaxExactInteger = (std::uint64_t{1} << 53) - 1;

// `max` is at most kMaxExactInteger.
std::optional<std::uint64_t> json_whole_number(const Json& value, std::uint64_t max) {
  const double number = value.is_number() ? value.get<double>() : -1;
  if (number < 0 || number > static_cast<double>(max) || std::trunc(number) < number) return std::nullopt;
  return static_cast<std::uint64_t>(number);
}

std::string name_in(const Json& value, const std::string& what) {
  if (!value.is_string()) throw BadRequest(what + " must be a string");
  return checked_name(value.get_ref<const std::string&>(), what);
}

std::string id_in(const Json& value, const std::string& what) {
  if (value.is_string()) return checked_id(value.get_ref<const std::string&>());
  const std::optional<std::uint64_t> number = json_whole_number(value, kMaxExactInteger);
  if (!number) throw BadRequest(what + " must be a string, or a whole number from 0 to 2^53-1");
  return std::to_string(*number);
}

}  // namespace

std::string checked_name(const std::string& text, const std::string& what) {
  if (!booking::is_name(text)) throw BadRequest(what + " must have 1 to 64 bytes of UTF-8, without control characters");
  return text;
}

std::string checked_id(const std::string& text) {
  if (!booking::is_booking_id(text))
    throw BadRequest("a booking's id must have 1 to 64 characters of A-Z, a-z, 0-9, '.', '_' and '-'");
  return text;
}

Body::Body(const std::string& text, std::initializer_list<std::string_view> known) {
  if (text.empty()) return;
  std::set<std::string> seen;
  const auto check = [&](int depth, Json::parse_event_t event, Json& parsed) {
    using enum Json::parse_event_t;
    if ((event == object_start && depth > 0) || (event == array_start && depth > 1))
      throw BadRequest("the body is nested too deeply");
    if (event != key) return true;
    const auto& member = parsed.get_ref<const std::string&>();
    if (known.size() == 0) throw BadRequest("this request takes no body");
    if (!std::ranges::contains(known, member))
      throw BadRequest(fmt::format("the body has an unknown member; it may have {}", fmt::join(known, ", ")));
    if (!seen.insert(member).second) throw BadRequest(fmt::format("the body has {} twice", member));
    return true;
  };
  auto parsed = parse_json<Json>(text, check);
  if (!parsed) throw BadRequest("the body " + parsed.error());
  object_ = std::move(*parsed);
  if (!object_.is_object()) throw BadRequest("the body must be a JSON object");
}

const Json* Body::find(const std::string& key) const {
  const auto member = object_.find(key);
  return member == object_.end() || member->is_null() ? nullptr : &*member;
}

std::vector<std::string> Body::list(const std::string& key, std::size_t max_size,
                                    std::string (*item_of)(const Json&, const std::string&)) const {
  const Json* const given = find(key);
  if (given == nullptr) return {};
  if (!given->is_array() || given->empty() || given->size() > max_size)
    throw BadRequest(fmt::format("{} must be a list of 1 to {} items", key, max_size));
  std::vector<std::string> items;
  for (const Json& value : *given) {
    std::string item = item_of(value, "each of " + key);
    if (std::ranges::contains(items, item)) throw BadRequest(fmt::format("{} has {} twice", key, item));
    items.push_back(std::move(item));
  }
  return items;
}

std::optional<std::string> Body::name(const std::string& key) const {
  const Json* const given = find(key);
  return given == nullptr ? std::nullopt : std::optional(name_in(*given, key));
}

std::vector<std::string> Body::names(const std::string& key, std::size_t max_size) const {
  return list(key, max_size, name_in);
}

std::vector<std::string> Body::ids(const std::string& key, std::size_t max_size) const {
  return list(key, max_size, id_in);
}

std::optional<std::uint64_t> Body::number(const std::string& key, std::uint64_t max) const {
  const Json* const given = find(key);
  if (given == nullptr) return std::nullopt;
  const std::optional<std::uint64_t> number = json_whole_number(*given, max);
  if (number.value_or(0) == 0) throw BadRequest(fmt::format("{} must be a whole number from 1 to {}", key, max));
  return number;
}

bool Body::flag(const std::string& key) const {
  const Json* const given = find(key);
  if (given != nullptr && !given->is_boolean()) throw BadRequest(key + " must be true or false");
  return given != nullptr && given->get<bool>();
}

}  // namespace breakwater::gateway
