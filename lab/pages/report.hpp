// The report of a scenario: one HTML page that needs no other file (docs/use/dashboard.md).
#pragma once

#include <nlohmann/json_fwd.hpp>

#include "lab/scenario/file.hpp"
#include "lab/trace/recorded_run.hpp"

namespace breakwater::scenario {

// Returns {"stalled","duration_ms","latency_ms":{"p50","max"},"views":[{"at_ms","view","leader"}]}
// (docs/use/scenarios.md).
nlohmann::ordered_json times_json(const Verdict& verdict);

// Returns what charts::draw_timeline() needs of any run: "duration_ms", "lies", "rules", "steps", "convictions",
// "view_word", "views" and "stalls". The run began `offset_ms` after the beginning of the drawn time.
nlohmann::ordered_json timeline_json(const Scenario& scenario, const Verdict& verdict, std::uint64_t offset_ms = 0);

// What lab/pages/web/runs.js reads. An empty line separates the events of two runs.
struct ReportData {
  std::string json, event_lines;
};
// `runs` has the run of a scenario, and perhaps its control run: the same attack on a protocol that should survive it.
ReportData report_data(const std::vector<RecordedRun>& runs);
// The page has the verdict, timeline, rules, steps and message diagrams. It shows a control beside the first run.
std::string html_report(const std::vector<RecordedRun>& runs);

}  // namespace breakwater::scenario
