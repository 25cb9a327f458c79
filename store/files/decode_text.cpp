#include "store/files/decode_text.hpp"

#include <boost/locale/utf.hpp>

namespace breakwater {

std::expected<std::string_view, EncodingError> decode_text(std::string_view bytes) {
  namespace utf = boost::locale::utf;
  for (auto next = bytes.begin(); next != bytes.end();) {
    const std::string_view before(bytes.begin(), next);
    const utf::code_point character = utf::utf_traits<char>::decode(next, bytes.end());
    if (character == 0 || !utf::is_valid_codepoint(character))
      return std::unexpected(EncodingError{1 + count_line_ends(before)});
  }

  constexpr std::string_view kByteOrderMark = "\uFEFF";
  return bytes.substr(bytes.starts_with(kByteOrderMark) ? kByteOrderMark.size() : 0);
}

std::size_t count_line_ends(std::string_view text) {
  std::size_t ends = 0;
  for (char previous = 0; const char c : text) {
    if (c == '\r' || (c == '\n' && previous != '\r')) ++ends;
    previous = c;
  }
  return ends;
}

}  // namespace breakwater
