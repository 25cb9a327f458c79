// toml++ 3.3 limits only nested values. Each part of a dotted key or of a table header nests a table too, and its
// parser and destructors recurse over those. It also searches a list of all such tables for each key that names one
// again.
#include "sdk/config/parse_toml.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <optional>

#include "store/files/decode_text.hpp"
#include "store/files/input_file.hpp"

namespace breakwater {

namespace {

// Checks the shape of a text, without building anything. It must find strings and comments where toml++ does, but only
// up to the first mistake, because toml++ stops there.
class TomlShape {
 public:
  explicit TomlShape(std::string_view text) : text_(text) {}

  // Returns the first limit that the text exceeds.
  std::optional<TomlError> excess() {
    while (at_ < text_.size()) {
      const std::size_t begin = at_;
      take(text_[at_++]);
      if (depth_ > kMaxDepth)
        return error_at(begin, fmt::format("this is nested more than {} deep, the limit; flatten it", kMaxDepth));
      if (dots_ >= kMaxDepth)
        return error_at(begin, fmt::format("this key has more than {} parts, the limit; shorten it", kMaxDepth));
      if (tables_ > kMaxTables)
        return error_at(begin, "the file names more than 100,000 tables, the limit; shorten the file");
      if (values_ > kMaxValues)
        return error_at(begin, "the file has more than 1,000,000 values, the limit; shorten the file");
    }
    return std::nullopt;
  }

 private:
  static constexpr std::size_t kMaxDepth = 16, kMaxTables = 100'000, kMaxValues = 1'000'000;

  void take(char c) {
    switch (c) {
      case '"':
      case '\'': return skip_string(c);
      case '#': at_ = std::min(text_.find('\n', at_), text_.size()); return;
      case '.': ++dots_; return;
      case '[':
      case '{':
        ++depth_;
        if (is_in_value_ && c == '[') ++values_;  // its first item
        break;
      case ']':
      case '}':
        if (depth_ > 0) --depth_;
        if (!is_in_value_) tables_ += dots_ + (depth_ == 0 ? 1 : 0);  // the end of a header
        break;
      case '=':
        tables_ += dots_;
        ++values_;
        is_in_value_ = true;
        break;
      case ',': ++values_; break;
      case '\n': is_in_value_ = is_in_value_ && depth_ > 0; break;
      default: return;
    }
    dots_ = 0;
  }

  // The first quote has been taken. A multi-line string may have two quotes of its own before the closing three.
  void skip_string(char quote) {
    const std::string three(3, quote);
    const bool is_multi_line = text_.substr(at_ - 1).starts_with(three);
    const std::string_view end = std::string_view(three).substr(0, is_multi_line ? 3 : 1);
    at_ += end.size() - 1;
    while (at_ < text_.size() && !(text_[at_] == quote && text_.substr(at_).starts_with(end))) {
      if (text_[at_] == '\n' && !is_multi_line) return;
      at_ += quote == '"' && text_[at_] == '\\' ? 2 : 1;
    }
    at_ += end.size();
    for (int own = 0; is_multi_line && own < 2 && at_ < text_.size() && text_[at_] == quote; ++own) ++at_;
  }

  TomlError error_at(std::size_t at, std::string what) const {
    return {1 + static_cast<std::size_t>(std::ranges::count(text_.substr(0, at), '\n')), std::move(what)};
  }

  std::string_view text_;
  std::size_t at_ = 0;
  std::size_t depth_ = 0;  // open brackets and braces
  std::size_t dots_ = 0;   // in the present key, or number
  std::size_t tables_ = 0, values_ = 0;
  bool is_in_value_ = false;  // after the '=' of a key at the top level
};

std::optional<TomlError> long_toml_line(std::string_view text) {
  for (std::size_t line = 1, begin = 0; begin < text.size(); ++line) {
    const std::size_t end = std::min(text.find('\n', begin), text.size());
    if (end - begin > kMaxTomlLineBytes) {
      return TomlError{
          line, fmt::format("the line is too long, as the limit is {}; split it", limit_in_words(kMaxTomlLineBytes))};
    }
    begin = end + 1;
  }
  return std::nullopt;
}

}  // namespace

std::expected<toml::table, TomlError> parse_toml(std::string_view bytes) {
  const auto decoded = decode_text(bytes);
  if (!decoded)
    return std::unexpected(TomlError{decoded.error().line, fmt::format("the file {}", EncodingError::kWhat)});
  const std::string_view text = *decoded;
  if (auto error = long_toml_line(text)) return std::unexpected(std::move(*error));
  if (auto error = TomlShape(text).excess()) return std::unexpected(std::move(*error));
  try {
    return toml::parse(text);
  } catch (const toml::parse_error& error) {
    return std::unexpected(TomlError{
        std::max<std::size_t>(1, error.source().begin.line),
        fmt::format(
            "this is not TOML (column {}: {}); write key = value, each key once, with words and ranges in quotes",
            error.source().begin.column, error.description())});
  }
}

}  // namespace breakwater
