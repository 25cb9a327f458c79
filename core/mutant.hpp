// Bugs that tests must catch. Each sits beside the rule that it breaks, and only the preset `mutants` compiles it in.
// Include this file only from source files. If a header included it, each new mutant would recompile everything.
#pragma once

#include "faults/mutant_list.hpp"

namespace breakwater {

enum class Mutant : unsigned char {
  none,
#define BREAKWATER_X(name, what) name,
  BREAKWATER_MUTANT_LIST(BREAKWATER_X)
#undef BREAKWATER_X
};

#ifdef BREAKWATER_MUTANTS
// The mutant that BW_MUTANT names, read when the program starts. An unknown name stops the program with exit code 2.
// "list" prints the list and exits with 0.
extern const Mutant active_mutant;
inline bool mutant(Mutant m) { return active_mutant == m; }
inline bool is_any_mutant_active() { return active_mutant != Mutant::none; }
#else
// A constant, so that nothing of a mutant is left in other builds.
consteval bool mutant(Mutant) { return false; }
consteval bool is_any_mutant_active() { return false; }
#endif

}  // namespace breakwater
