// The report of a benchmark, as a page, a chart or a table. Each function takes the document of `bench --json`.
#pragma once

#include <optional>

#include "charts/json_fields.hpp"
#include "gateway/dashboard/page.hpp"

namespace breakwater::bench {

// Returns one self-contained HTML page without scripts, with a light and a dark theme.
std::string report_page(const charts::Json& result);

// Returns the page's chart as an SVG file, or nothing if the page has no chart.
std::optional<std::string> report_chart(const charts::Json& result);

// Returns CSV with a header, quoted as in RFC 4180, a row for each case, and one for each interval of a timeline.
// Every kind of run has the same columns. A cell is empty if its figure was not measured.
std::string result_csv(const charts::Json& result);

// The files of bench/report/web/. scripts/cmake/embed.cmake writes the definition.
gateway::WebFiles report_files();

}  // namespace breakwater::bench
