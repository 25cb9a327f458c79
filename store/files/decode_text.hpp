// The one place where the bytes of CSV, TOML and JSON become text. Their encoding is UTF-8.
#pragma once

#include <cstddef>
#include <expected>
#include <string_view>

namespace breakwater {

struct EncodingError {
  // The words after the name of the file or the line.
  static constexpr std::string_view kWhat =
      "is not in the encoding UTF-8, but perhaps in UTF-16 or Windows-1252; convert it to UTF-8";

  std::size_t line;  // from 1
};

// Returns `bytes` without a byte order mark. A null character is an error, because none of these formats has one.
std::expected<std::string_view, EncodingError> decode_text(std::string_view bytes);

// LF, CR and CR LF each end one line.
std::size_t count_line_ends(std::string_view text);

}  // namespace breakwater
