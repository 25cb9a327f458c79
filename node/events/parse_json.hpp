// Parses JSON from any source, within the limits of docs/operate/limits.md, "Files".
#pragma once

#include <exception>
#include <expected>
#include <optional>
#include <string>
#include <string_view>

#include "store/files/decode_text.hpp"

namespace breakwater {

// Returns the first limit that `text` exceeds, as the words after "it". Does not check that the text is JSON.
std::optional<std::string> json_excess(std::string_view text);

// These return the words after "it". The first has the place and the reason that nlohmann-json gives.
std::string json_syntax_error(const std::exception& error);
std::string json_encoding_error(EncodingError error);

// `Json` is a type of nlohmann-json. The value is shallow enough to copy, compare and print, all of which recurse. Time
// and memory are linear in the size of `bytes`. The error is the words after "it": "is not valid JSON (...)".
// The parser calls `check` for each part, and passes its exceptions on.
template <class Json>
std::expected<Json, std::string> parse_json(std::string_view bytes, typename Json::parser_callback_t check = nullptr) {
  const auto text = decode_text(bytes);
  if (!text) return std::unexpected(json_encoding_error(text.error()));
  if (auto excess = json_excess(*text)) return std::unexpected(std::move(*excess));
  try {
    return std::expected<Json, std::string>(std::in_place, Json::parse(*text, std::move(check)));
  } catch (const typename Json::exception& error) {
    return std::unexpected(json_syntax_error(error));
  }
}

}  // namespace breakwater
