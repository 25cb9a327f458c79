// Picks and draws the chart of a benchmark's report.
#pragma once

#include <optional>

#include "charts/json_fields.hpp"
#include "charts/svg.hpp"

namespace breakwater::bench {

struct ChartSection {
  std::string heading, text;  // plain text
  charts::Svg chart;
};

// Draws a timeline for one fault, the share of throughput that is kept for several, curves for a run over an axis, and
// otherwise bars. `result` is the document of `bench --json`. With `is_brief`, the chart is for a file of its own, and
// has only the main figures. Returns nothing if nothing was measured.
std::optional<ChartSection> chart_section(const charts::Json& result, bool is_brief);

}  // namespace breakwater::bench
