// The sections of a report. `result` is the document of `bench --json`.
#pragma once

#include <optional>

#include "bench/report/result_json.hpp"
#include "bench/report/svg.hpp"

namespace breakwater::bench {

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

// Latency against throughput, on loopback or with an added round trip.
ReportSection curve_section(const Json& result, bool is_far);
// The headline's numbers as HTML, and its steps from Raft to PBFT.
std::string headline_numbers(const Json& result);
ReportSection cost_section(const Json& result);
ReportSection region_section(const Json& result);

}  // namespace breakwater::bench
