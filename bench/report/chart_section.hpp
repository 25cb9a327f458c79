// Picks and draws the chart of a benchmark's report. `result` is the document of `bench --json`.
#pragma once

#include <optional>

#include "bench/report/result_json.hpp"
#include "bench/report/svg.hpp"

namespace breakwater::bench {

// One section of the report. A section with neither a chart nor HTML is left out.
struct ReportSection {
  std::string heading, text;  // plain text
  std::optional<Svg> chart = {};
  std::string html = {};  // follows the chart
};

// A timeline for a run with a fault, curves for a run over an axis, and otherwise bars. Empty if nothing was measured.
ReportSection chart_section(const Json& result);

}  // namespace breakwater::bench
