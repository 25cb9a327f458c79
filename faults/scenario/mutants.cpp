#include "faults/scenario/mutants.hpp"

#include <fmt/format.h>

#include <algorithm>

#include "core/assert.hpp"
#include "core/mutant.hpp"
#include "core/text/spelling.hpp"

namespace breakwater::scenario {

std::vector<MutantDescription> mutants() {
  std::vector<MutantDescription> all;
#ifndef BREAKWATER_NO_MUTANTS
#define BREAKWATER_X(name, what) {#name, what},
  static constexpr std::string_view kRows[][2] = {BREAKWATER_MUTANT_LIST(BREAKWATER_X)};
#undef BREAKWATER_X
  for (const auto& [name, summary] : kRows) all.push_back({std::string(name), summary});
#endif
  for (MutantDescription& each : all) std::ranges::replace(each.name, '_', '-');
  return all;
}

std::expected<MutantDescription, std::string> find_mutant(std::string name) {
  if (name.empty() || name == "none") return {};
  std::ranges::replace(name, '_', '-');
  std::vector<std::string> names;
  for (const MutantDescription& each : mutants()) {
    if (each.name == name) return each;
    names.push_back(each.name);
  }
  if (names.empty()) return std::unexpected("this program has no mutants; build it with -DBREAKWATER_MUTANTS=ON");
  const auto meant = nearest(name, names);
  const std::string fix =
      meant ? fmt::format("did you mean '{}'?", *meant) : "'breakwater scenario mutants' lists them";
  return std::unexpected(fmt::format("there is no mutant '{}'; {}", name, fix));
}

const EngineDescriptor* engine_of_mutant(std::string_view name) { return find_engine(name.substr(0, name.find('-'))); }

void switch_mutant(const std::string& name) { BW_ASSERT(activate_mutant(name.empty() ? "none" : name)); }

}  // namespace breakwater::scenario
