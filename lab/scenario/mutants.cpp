#include "lab/scenario/mutants.hpp"

#include <fmt/format.h>

#include <algorithm>

#include "core/assert.hpp"
#include "core/mutant.hpp"
#include "core/text/spelling.hpp"

namespace breakwater::scenario {

#ifndef BREAKWATER_NO_MUTANTS
namespace {

// tests/mutants/protocol_rules_test.py checks that each of these works until it is attacked.
constexpr Mutant kProtocolRules[] = {Mutant::no_prepare,
                                     Mutant::no_commit,
                                     Mutant::commit_at_2f,
                                     Mutant::prepared_early,
                                     Mutant::quorum_2f_plus_1,
                                     Mutant::duplicate_signers,
                                     Mutant::o_unchecked,
                                     Mutant::lowest_view_wins,
                                     Mutant::drop_p,
                                     Mutant::gaps_not_filled,
                                     Mutant::forget_view,
                                     Mutant::f_replies,
                                     Mutant::raft_commits_prior_term,
                                     Mutant::raft_commits_in_minority};

}  // namespace
#endif

std::vector<MutantDescription> mutants() {
  std::vector<MutantDescription> all;
#ifndef BREAKWATER_NO_MUTANTS
#define BREAKWATER_X(name, what) {Mutant::name, #name, what},
  struct Row {
    Mutant mutant;
    std::string_view name, summary;
  };
  static constexpr Row kRows[] = {BREAKWATER_MUTANT_LIST(BREAKWATER_X)};
#undef BREAKWATER_X
  for (const Row& row : kRows)
    all.push_back({std::string(row.name), row.summary, std::ranges::count(kProtocolRules, row.mutant) > 0});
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
