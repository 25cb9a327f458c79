// Writes the events of one simulation.
#pragma once

#include <filesystem>

#include "lab/sim/plan/plan.hpp"

namespace breakwater::cli {

// Runs the plan, and writes every slot, message and fault. Throws UserError if the file cannot be written.
void write_sim_trace(const std::filesystem::path& file, std::uint64_t seed, const sim::Plan& plan);

}  // namespace breakwater::cli
