// Reads and writes scenario files (TOML), and describes their rules and steps in plain sentences.
#pragma once

#include <expected>

#include "lab/scenario/timeline.hpp"

namespace breakwater::scenario {

struct ParseOptions {
  // These two replace the file's own keys. Its regions are then fitted to the group's size.
  std::optional<std::string> engine = {};
  std::optional<std::uint32_t> replicas = {};
  // Where the files are that the scenario names. Without it, the scenario may name none.
  std::optional<std::filesystem::path> directory = {};
  sim::OwnService own_service = {};  // its steps `send` text, and do not `book`
};

struct Mistake {
  std::size_t line;  // from 1
  std::string what;  // one line: "what is wrong; how to fix it"
};

// Parses untrusted text, which comes from `file`.
std::expected<Scenario, Mistake> try_parse(std::string_view text, std::string_view file, Target target,
                                           const ParseOptions& options = {});
// The same with the error as "FILE:LINE: what is wrong; how to fix it".
std::expected<Scenario, std::string> parse(std::string_view text, std::string_view file, Target target,
                                           const ParseOptions& options = {});

// Returns what is wrong with this setting of cluster.toml, and the fix. It is enough that one engine has the setting.
std::optional<std::string> setting_error(const std::string& name, std::optional<std::uint64_t> value);

// The matrix and the scripts that a scenario may have read from `directory`. No output may replace them.
std::vector<std::filesystem::path> files_named_by(const Scenario& scenario, const std::filesystem::path& directory);

// Text that parse() turns into the same scenario. It leaves out defaults.
std::string to_toml(const Scenario& scenario);
std::string to_toml(const adversary::Range& range);

// One plain sentence each, such as "replica 0 sends another pre-prepare for slot 5 to replica 3".
std::string describe(const adversary::Rule& rule, std::string_view engine);
std::string describe(const StepAction& action, const Scenario& scenario);
// The same in the words of the lab's course. A client in `buyers` is named after its booking.
using Buyers = std::map<ClientId, std::string>;
std::string describe_plainly(const adversary::Rule& rule, std::string_view engine, const Buyers& buyers);
// A step with its trigger. The first step counts its time from the start.
std::string describe_step(const Scenario& scenario, std::size_t index);
// One time at which a step has happened, with the replicas that it has hit.
std::string describe_step(const Scenario& scenario, const TakenStep& taken);
// The settings and the network, as clauses. Empty if they are the defaults.
std::vector<std::string> describe_conditions(const Scenario& scenario);

}  // namespace breakwater::scenario
