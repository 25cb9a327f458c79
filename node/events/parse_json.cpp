// The check is a pass of its own, because nlohmann-json's parser with a callback is quadratic in the length of an
// array.
#include "node/events/parse_json.hpp"

#include <fmt/format.h>

#include <array>

namespace breakwater {

std::optional<std::string> json_excess(std::string_view text) {
  constexpr std::size_t kMaxDepth = 16;
  constexpr std::size_t kMaxMembers = 1000;  // ordered_json compares each new key with all before it
  constexpr std::size_t kMaxValues = 2'000'000;

  std::array<std::size_t, kMaxDepth + 1> members{};  // of the open object at each depth
  std::size_t depth = 0, values = 0;
  bool is_in_string = false;
  for (std::size_t at = 0; at < text.size(); ++at) {
    const char c = text[at];
    if (c == '"') {
      is_in_string = !is_in_string;
    } else if (is_in_string) {
      if (c == '\\') ++at;
    } else if (c == '[' || c == '{') {
      if (++depth > kMaxDepth) return fmt::format("is nested more than {} deep, the limit", kMaxDepth);
      members[depth] = 0;
      ++values;
    } else if (c == ']' || c == '}') {
      if (depth > 0) --depth;
    } else if (c == ':') {
      if (++members[depth] > kMaxMembers) return "has an object of more than 1,000 members, the limit";
    } else if (c == ',') {
      ++values;
    }
    if (values > kMaxValues) return "has more than 2,000,000 values, the limit";
  }
  return std::nullopt;
}

std::string json_syntax_error(const std::exception& error) {
  std::string_view reason = error.what();
  reason.remove_prefix(reason.find("] ") + 2);                // drops the prefix [json.exception...]
  return fmt::format("is not valid JSON ({:.240})", reason);  // it quotes the last token, however long
}

std::string json_encoding_error(EncodingError error) {
  return error.line == 1 ? std::string(EncodingError::kWhat)
                         : fmt::format("has a line ({}) that {}", error.line, EncodingError::kWhat);
}

}  // namespace breakwater
