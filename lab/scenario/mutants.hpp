// Finds and activates mutants, the deliberate bugs of core/mutant_list.hpp, by the names that users write.
#pragma once

#include <expected>
#include <string>
#include <vector>

#include "sdk/engines.hpp"

namespace breakwater::scenario {

struct MutantDescription {
  std::string name;          // such as "drop-p"
  std::string_view summary;  // the bug, as a clause without a full stop; it lives as long as the program
  // If true, the mutant is a protocol of its own: replicas, clients, evidence and the audit all follow the changed
  // rule. If false, it is a bug in one place, which exists to show that our tests catch it.
  bool is_protocol_rule = false;
  const EngineDescriptor* engine = nullptr;  // null if the bug is in code that all engines share
  std::string command = {};                  // a shell command that shows the harm, and exits with an error code
};
const std::vector<MutantDescription>& mutants();

// "none" and the empty name give an empty description. The error is one line with a fix.
std::expected<MutantDescription, std::string> find_mutant(std::string name);

// Refuses a mutant of another engine, because a run would then pass without meeting it. The name must be a known one.
std::expected<void, std::string> expect_engine(const std::string& mutant, std::string_view engine);

// The value of the environment variable BW_MUTANT, or empty. The variable has no effect by itself.
std::string_view requested_mutant();

// Switches the mutant on, or with "none" off; an empty name does nothing. No replica may run meanwhile. Only the
// simulator, a replica of a cluster with fault injection, and tests may call it. Returns a line that announces the bug,
// which is empty without one. The error is one line for the user.
std::expected<std::string, std::string> activate_mutant(std::string_view name);

// Makes this the process's only mutant; an empty name leaves none. No replica may run. The name must be a known one.
void switch_mutant(const std::string& name);

}  // namespace breakwater::scenario
