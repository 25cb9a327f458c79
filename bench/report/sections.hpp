// The sections of a report. Each function takes the document of `bench --json`.
#pragma once

#include "bench/report/page.hpp"
#include "bench/report/result_json.hpp"

namespace breakwater::bench {

// Latency against throughput, on loopback or with an added round trip.
ReportSection curve_section(const Json& result, bool is_far);
// The headline's numbers as HTML, and its steps from Raft to PBFT.
std::string headline_numbers(const Json& result);
ReportSection cost_section(const Json& result);
ReportSection region_section(const Json& result);
ReportSection case_section(const Json& result);

}  // namespace breakwater::bench
