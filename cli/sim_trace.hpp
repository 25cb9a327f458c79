// Writes a readable trace of one simulated world.
#pragma once

#include <filesystem>

#include "sim/plan.hpp"

namespace breakwater::cli {

// Runs the plan and writes each message and fault as one line of `file`. Writes the last part as a Mermaid sequence
// diagram to the same name with the extension .mmd, and returns that path. If `file` ends in .mmd, only the diagram is
// written. Throws UserError if a file cannot be written.
std::filesystem::path write_sim_trace(const std::filesystem::path& file, std::uint64_t seed, const sim::Plan& plan);

}  // namespace breakwater::cli
