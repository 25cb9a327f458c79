// Prints the verdict of a scenario, and writes scenario files.
#pragma once

#include <filesystem>

#include "cli/output/output.hpp"
#include "lab/scenario/play.hpp"
#include "lab/scenario/shrink.hpp"

namespace breakwater::cli {

// {"safe","live","convicted","rules":[{"fired","rule"}],"as_expected",...}; docs/scenarios.md lists all fields.
Json verdict_json(const scenario::Scenario& scenario, const scenario::Verdict& verdict);
// Prints the rules and steps in words, the verdict, and what differs from the expectations.
void print_scenario_verdict(const scenario::Scenario& scenario, const scenario::Verdict& verdict);

// Throws UserError if the file cannot be written.
void write_scenario(const std::filesystem::path& file, const scenario::Scenario& scenario);

// scenario::shrink(), with a progress line. Throws UserError if it cannot start a process.
std::optional<scenario::Shrunk> shrink_with_progress(const scenario::Scenario& scenario, std::size_t max_runs);
// "2 rules and 1 step"
std::string scenario_size(const scenario::Scenario& scenario);

}  // namespace breakwater::cli
