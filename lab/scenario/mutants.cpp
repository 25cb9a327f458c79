#include "lab/scenario/mutants.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <cstdlib>

#include "core/assert.hpp"
#include "core/mutant.hpp"
#include "core/text/spelling.hpp"

namespace breakwater::scenario {

namespace {

struct MutantRow {
  Mutant mutant;
  std::string_view identifier, summary;
};
constexpr MutantRow kMutantRows[] = {
#define BREAKWATER_X(name, what) {Mutant::name, #name, what},
    BREAKWATER_MUTANT_LIST(BREAKWATER_X)
#undef BREAKWATER_X
};

// The mutants that change a protocol rule. tests/mutants/protocol_rules_test.py checks that each works until attacked.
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

std::vector<MutantDescription> mutants() {
  std::vector<MutantDescription> all;
  for (const MutantRow& row : kMutantRows)
    all.push_back({std::string(row.identifier), row.summary, std::ranges::count(kProtocolRules, row.mutant) > 0});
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
  const auto meant = nearest(name, names);
  const std::string fix =
      meant ? fmt::format("did you mean '{}'?", *meant) : "'breakwater scenario mutants' lists them";
  return std::unexpected(fmt::format("there is no mutant '{}'; {}", name, fix));
}

const EngineDescriptor* engine_of_mutant(std::string_view name) { return find_engine(name.substr(0, name.find('-'))); }

std::string_view requested_mutant() {
  const char* const name = std::getenv("BW_MUTANT");
  return name == nullptr ? "" : name;
}

std::expected<std::string, std::string> activate_mutant(std::string_view name) {
  if (name == "none") active_mutant = Mutant::none;
  if (name.empty() || name == "none") return "";

  std::string identifier(name);
  std::ranges::replace(identifier, '-', '_');
  const MutantRow* const found = std::ranges::find(kMutantRows, identifier, &MutantRow::identifier);
  if (found == std::end(kMutantRows))
    return std::unexpected(fmt::format("BW_MUTANT: there is no mutant '{}'; 'scenario mutants' lists them", name));
  active_mutant = found->mutant;
  return fmt::format("the mutant '{}' is on: {}", name, found->summary);
}

void switch_mutant(const std::string& name) { BW_ASSERT(activate_mutant(name.empty() ? "none" : name)); }

}  // namespace breakwater::scenario
