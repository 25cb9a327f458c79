// Runs a scenario: a text file that describes a world and its events, followed by the golden trace.
//
//   # comment
//   replicas 4 | seed 1 | delay 1 4 | byzantine 0 equivocate     (first: the world)
//   open V A 3 | reserve CLIENT V A BOOKING | hold CLIENT V A BOOKING TTL
//   confirm CLIENT BOOKING | cancel CLIENT BOOKING
//   run MS | answered MS (until all calls are answered)
//   converge MS (until all running replicas agree on slots, state and view)
//   isolate R | partition 0,1 2,3 | heal | loss DROP DUPLICATE | skew R SECONDS
//   crash R | restart R | crash-before-send R K | crash-at-commit R K | drop KIND FROM
//   expect accepted N | refused REASON N | accused R | nobody-accused | view R N | unanswered N
//
// The oracles run after each line. For each line, the trace shows the messages sent and the state of each replica.
#pragma once

#include <filesystem>
#include <string>
#include <vector>

namespace breakwater::testing {

struct Scenario {
  std::vector<std::string> lines;  // commands and comments
  std::string golden;              // the trace below the line "--- trace"
};

Scenario read_scenario(const std::filesystem::path& file);
void write_scenario(const std::filesystem::path& file, const Scenario& scenario, const std::string& trace);

struct ScenarioResult {
  std::string trace;
  std::vector<std::string> problems;  // failed expectations and oracle violations, each with its line
};
ScenarioResult run_scenario(const Scenario& scenario);

}  // namespace breakwater::testing
