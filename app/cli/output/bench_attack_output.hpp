// What `bench --attack` prints.
#pragma once

#include "app/cli/output/output.hpp"
#include "bench/attack.hpp"

namespace breakwater::cli {

// Returns one entry per attack. A figure is null if it was not measured or does not apply.
Json attacks_json(const bench::AttackReport& report);

void print_attacks(const bench::AttackReport& report);

}  // namespace breakwater::cli
