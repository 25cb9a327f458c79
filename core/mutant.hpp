// Bugs that tests must catch. Each sits beside the rule that it breaks, and is off until activate_mutant() is called.
// Include this file only from source files. If a header included it, each new mutant would recompile everything.
#pragma once

#include <expected>
#include <string>
#include <string_view>

#include "core/mutant_list.hpp"

namespace breakwater {

enum class Mutant : unsigned char {
  none,
#define BREAKWATER_X(name, what) name,
  BREAKWATER_MUTANT_LIST(BREAKWATER_X)
#undef BREAKWATER_X
};

#ifdef BREAKWATER_NO_MUTANTS
inline constexpr Mutant active_mutant = Mutant::none;  // a constant, so that the compiler removes every mutant
#else
extern Mutant active_mutant;  // only activate_mutant() writes it
#endif
inline bool mutant(Mutant m) { return active_mutant == m; }
inline bool is_any_mutant_active() { return active_mutant != Mutant::none; }

// The value of the environment variable BW_MUTANT, or empty. The variable has no effect by itself.
std::string_view requested_mutant();

// Switches the mutant on, or with "none" off. No replica may run meanwhile. Only the simulator, a replica of a
// cluster with fault injection, and tests may call it. `name` is spelled with '-' for '_'. Returns a line that
// announces the bug. An empty name does nothing, and returns an empty line. The error is one line for the user: the
// name is unknown, or this build has no mutants.
std::expected<std::string, std::string> activate_mutant(std::string_view name);

}  // namespace breakwater
