// What the sections of a report are made of.
#pragma once

#include <string>
#include <vector>

namespace breakwater::bench {

// whole() prints a figure without decimals. ms() prints microseconds as milliseconds.
std::string whole(double value);
std::string ms(double us);

// `text` and `content` are HTML. Without content there is no section.
std::string section(const std::string& heading, const std::string& text, const std::string& content);

using Cells = std::vector<std::string>;
// The cells are plain text. The first and last columns hold words, the others figures. Empty if there are no rows.
std::string table(const Cells& head, const std::vector<Cells>& rows);

}  // namespace breakwater::bench
