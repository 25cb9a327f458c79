// Reads and writes scenario files (TOML), and describes their rules and steps in plain sentences.
#pragma once

#include <expected>

#include "lab/scenario/scenario.hpp"

namespace breakwater::scenario {

// Where a scenario is to run. Real processes cannot play everything that the simulator can.
enum class Target : std::uint8_t { simulator, live };

// Parses untrusted text. The error is one line, "FILE:LINE: what is wrong; how to fix it", with `file` as FILE.
std::expected<Scenario, std::string> parse(std::string_view text, std::string_view file, Target target);
// Text that parse() turns into the same scenario. It leaves out defaults.
std::string to_toml(const Scenario& scenario);
std::string to_toml(const adversary::Range& range);

// One plain sentence each, such as "replica 0 sends another pre-prepare for slot 5 to replica 3".
std::string describe(const adversary::Rule& rule, std::string_view engine);
std::string describe(const Step& step, const Scenario& scenario);
// Like describe(), but the first step counts its time from the start.
std::string describe_step(const Scenario& scenario, std::size_t index);

}  // namespace breakwater::scenario
