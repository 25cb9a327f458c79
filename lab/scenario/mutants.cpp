#include "lab/scenario/mutants.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <cstdlib>

#include "core/assert.hpp"
#include "core/mutant.hpp"
#include "core/text/spelling.hpp"
#include "lab/scenario/shipped.hpp"

namespace breakwater::scenario {

namespace {

enum class ShownBy : std::uint8_t {
  attack,         // the shipped attack whose comment names the mutant
  seeds,          // the simulator's default seeds
  hostile_seeds,  // those of its profile `hostile`
  disk_seeds,     // those of its profile `disk`
  test,           // the directed scenario of the same name in tests/mutants/
};

struct MutantRow {
  Mutant mutant;
  std::string_view identifier, engine;
  ShownBy shown_by;
  std::string_view summary;
};
constexpr MutantRow kMutantRows[] = {
#define BREAKWATER_X(name, engine, shown_by, what) {Mutant::name, #name, #engine, ShownBy::shown_by, what},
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

std::string attack_on(const std::string& mutant) {
  for (const ShippedFile& file : shipped_files()) {
    if (file.text.contains(fmt::format("\n# Mutant: {} ", mutant))) return file.name;
  }
  return "";
}

std::string command_of(const MutantRow& row, const std::string& name) {
  switch (row.shown_by) {
    case ShownBy::attack: return fmt::format("breakwater scenario run {} --mutant {}", attack_on(name), name);
    case ShownBy::seeds: return fmt::format("breakwater sim --mutant {} --first", name);
    case ShownBy::hostile_seeds: return fmt::format("breakwater sim --mutant {} --first --profile hostile", name);
    case ShownBy::disk_seeds:
      return fmt::format("breakwater sim --mutant {} --first --profile disk --engine raft --seeds 1..2000", name);
    case ShownBy::test: break;
  }
  return fmt::format("BW_MUTANT={} build/release/tests/test_mutants -t directed/{}", name, row.identifier);
}

MutantDescription description_of(const MutantRow& row) {
  std::string name(row.identifier);
  std::ranges::replace(name, '_', '-');
  return {name, row.summary, std::ranges::count(kProtocolRules, row.mutant) > 0, find_engine(row.engine),
          command_of(row, name)};
}

}  // namespace

const std::vector<MutantDescription>& mutants() {
  static const std::vector<MutantDescription> all = [] {
    std::vector<MutantDescription> described(std::size(kMutantRows));
    std::ranges::transform(kMutantRows, described.begin(), description_of);
    return described;
  }();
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

std::expected<void, std::string> expect_engine(const std::string& mutant, std::string_view engine) {
  const MutantDescription found = *find_mutant(mutant);
  if (found.engine == nullptr || found.engine->name == engine) return {};
  return std::unexpected(
      fmt::format("the mutant '{}' is in the engine {}, but this run is of {}; see its harm with: {}", mutant,
                  found.engine->name, engine, found.command));
}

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
