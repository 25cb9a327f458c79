// The report of a measurement: one self-contained page without scripts, with a light and a dark theme.
#pragma once

#include "bench/attack.hpp"
#include "bench/result.hpp"

namespace breakwater::bench {

// Returns a complete HTML document about cases, attacks or both. `made` is one line: what produced the report, and
// when.
std::string report_page(const Calibration& calibration, const std::vector<CaseResult>& results,
                        const std::optional<AttackReport>& attacks, const std::string& made);

}  // namespace breakwater::bench
