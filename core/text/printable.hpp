// Makes untrusted text safe to print in a log or on a terminal.
#pragma once

#include <string>

namespace breakwater {

// Each byte of a control character becomes '?', so the text cannot begin a line of its own, steer a terminal, or change
// the direction of what follows it.
inline std::string printable(std::string text) {
  for (std::size_t i = 0; i < text.size(); ++i) {
    const auto byte = static_cast<unsigned char>(text[i]);
    if (byte < ' ' || byte == 0x7f) text[i] = '?';
    if (i > 0 && text[i - 1] == '\xc2' && byte >= 0x80 && byte < 0xa0) text[i - 1] = text[i] = '?';  // U+0080 to U+009F
    if (i < 2 || text[i - 2] != '\xe2') continue;
    const bool overrides = text[i - 1] == '\x80' && byte >= 0xaa && byte <= 0xae;  // U+202A to U+202E
    const bool isolates = text[i - 1] == '\x81' && byte >= 0xa6 && byte <= 0xa9;   // U+2066 to U+2069
    if (overrides || isolates) text.replace(i - 2, 3, "???");
  }
  return text;
}

}  // namespace breakwater
