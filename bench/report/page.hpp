// What the sections of a report are made of.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "bench/report/svg.hpp"

namespace breakwater::bench {

// whole() prints a figure as "31,616". ms() prints microseconds as milliseconds.
std::string whole(double value);
std::string ms(double us);

// A section without a chart and HTML is left out.
struct ReportSection {
  std::string heading, text;  // plain text
  std::optional<Svg> chart = {};
  std::string html = {};  // follows the chart
};

using Cells = std::vector<std::string>;
// The cells are plain text; what follows a newline is a remark in small print. The first column holds words, and the
// others hold figures. Empty if there are no rows.
std::string table(const Cells& head, const std::vector<Cells>& rows);

}  // namespace breakwater::bench
