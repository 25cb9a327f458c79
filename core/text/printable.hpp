// Makes untrusted text safe to print in a log or on a terminal.
#pragma once

#include <string>

namespace breakwater {

// Each control character becomes '?', so the text cannot begin a line of its own or steer a terminal.
inline std::string printable(std::string text) {
  for (std::size_t i = 0; i < text.size(); ++i) {
    const auto byte = static_cast<unsigned char>(text[i]);
    if (byte < ' ' || byte == 0x7f) text[i] = '?';
    if (i > 0 && text[i - 1] == '\xc2' && byte >= 0x80 && byte < 0xa0) text[i - 1] = text[i] = '?';  // U+0080 to U+009F
  }
  return text;
}

}  // namespace breakwater
