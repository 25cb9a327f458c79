#include "app/gateway/http/body.hpp"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <nlohmann/json.hpp>

#include "booking/names.hpp"

namespace breakwater::gateway {

std::string checked_name(const std::string& text, const std::string& what) {
  if (!booking::is_name(text)) throw BadRequest(what + " must have 1 to 64 bytes of UTF-8, without control characters");
  return text;
}

Body::Body(const std::string& text, std::initializer_list<std::string_view> known) {
  using nlohmann::json;
  const auto refuse_depth = [](int depth, json::parse_event_t, json&) {
    if (depth > 2) throw BadRequest("the body is nested too deeply");
    return true;
  };
  const json object = json::parse(text, refuse_depth, false);
  if (!object.is_object()) throw BadRequest("the body must be a JSON object");
  for (const auto& [key, value] : object.items()) {
    if (std::ranges::find(known, key) == known.end()) {
      throw BadRequest(fmt::format("the body has an unknown member; it may have {}", fmt::join(known, ", ")));
    }
    if (value.is_null()) continue;
    auto& member = members_[key];
    if (value.is_boolean()) member = value.get<bool>();
    else if (value.is_number_unsigned()) member = value.get<std::uint64_t>();
    else if (value.is_string()) member = value.get<std::string>();
    else if (!value.is_array()) continue;
    else if (std::all_of(value.begin(), value.end(), std::mem_fn(&json::is_string)))
      member = value.get<std::vector<std::string>>();
    else if (std::all_of(value.begin(), value.end(), std::mem_fn(&json::is_number_unsigned)))
      member = value.get<std::vector<std::uint64_t>>();
  }
}

template <class T>
std::optional<T> Body::get(const std::string& key, const char* kind) const {
  const auto member = members_.find(key);
  if (member == members_.end()) return std::nullopt;
  if (!std::holds_alternative<T>(member->second)) throw BadRequest(fmt::format("{} must be {}", key, kind));
  return std::get<T>(member->second);
}

std::string Body::name(const std::string& key) const {
  const std::optional<std::string> given = optional_name(key);
  if (!given) throw BadRequest(key + " is missing");
  return *given;
}

std::optional<std::string> Body::optional_name(const std::string& key) const {
  std::optional<std::string> given = get<std::string>(key, "a string");
  if (given) checked_name(*given, key);
  return given;
}

std::vector<std::string> Body::names(const std::string& key) const {
  std::vector<std::string> given =
      get<std::vector<std::string>>(key, "a list of strings").value_or(std::vector<std::string>());
  for (const std::string& one : given) checked_name(one, "each of " + key);
  return given;
}

std::optional<std::uint64_t> Body::number(const std::string& key) const {
  return get<std::uint64_t>(key, "a whole number, not below 0");
}

std::vector<std::uint64_t> Body::numbers(const std::string& key) const {
  return get<std::vector<std::uint64_t>>(key, "a list of whole numbers").value_or(std::vector<std::uint64_t>());
}

bool Body::flag(const std::string& key) const { return get<bool>(key, "true or false").value_or(false); }

}  // namespace breakwater::gateway
