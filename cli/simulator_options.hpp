// The options that `sim` and `scenario` share.
#pragma once

#include <cstdint>

#include "cli/parser/command_line.hpp"

namespace breakwater::cli {

// Reads "A..B" or "A" into the first and the last seed. Throws UserError.
std::pair<std::uint64_t, std::uint64_t> parse_seeds(const std::string& text);

Option add_mutant_option(Subcommand command, std::string& name);
// Returns the mutant that --mutant names, or else BW_MUTANT, or else the file. It is empty for "none". Announces the
// bug on stderr. Throws UserError for an unknown name.
std::string choose_mutant(std::string option, const std::string& in_file = "");

}  // namespace breakwater::cli
