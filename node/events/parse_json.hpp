// Parses JSON from any source, within the limits of docs/limits.md, "Files".
#pragma once

#include <expected>
#include <optional>
#include <string>
#include <string_view>

namespace breakwater {

// Returns the first limit that `text` exceeds, as the words after "it". Does not check that the text is JSON.
std::optional<std::string> json_excess(std::string_view text);

// `Json` is a type of nlohmann-json. The value is shallow enough to copy, compare and print, all of which recurse. Time
// and memory are linear in the size of `text`. The error is the words after "it": "is not valid JSON".
template <class Json>
std::expected<Json, std::string> parse_json(std::string_view text) {
  if (auto excess = json_excess(text)) return std::unexpected(std::move(*excess));
  Json json = Json::parse(text, nullptr, /*allow_exceptions=*/false);
  if (json.is_discarded()) return std::unexpected("is not valid JSON");
  return std::expected<Json, std::string>(std::in_place, std::move(json));
}

}  // namespace breakwater
