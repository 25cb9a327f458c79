// Tries to refute docs/design/restore.md, "Restoring a group": at any moment, the stores of any n - quorum + 1 correct
// members lead to a state in which every answered request has its slot and its results.
#include <boost/test/unit_test.hpp>

#include "audit/export/survivors.hpp"
#include "lab/scenario/draw/draw.hpp"
#include "lab/scenario/simulate.hpp"
#include "lab/sim/oracles/audit_oracle.hpp"
#include "tests/support/assertions.hpp"
#include "tests/support/sample.hpp"

namespace breakwater::sim::disaster_test {
namespace {

using Exports = std::map<std::string, audit::ExportFile>;

// Returns nothing if too few correct members count as survivors.
Exports fewest_survivors(Cluster& world, Random& random) {
  const Chain& chain = world.group().history();
  const audit::AuditedGroup group = audited_group(world);
  Exports exports;
  for (const auto& [id, member] : chain.latest().configuration.replicas) {
    if (member.is_vacant() || world.host(member.id.value).is_faulty(member) || world.host(id.value).condition().is_lost)
      continue;
    if (world.host(id.value).has_losses()) continue;  // the export of a damaged store counts as no survivor's
    auto store = Store::open(world.host(id.value).disk(), world.group().identity_of(id));
    if (!store || store->is_empty()) continue;
    audit::ExportFile file = audit::make_export(*store, chain, audit::Uncertified::accept).value();
    file.origin = audit::origin_of(*store, group);
    file.is_authentic = true;
    exports[std::to_string(id.value)] = std::move(file);
  }
  const audit::Survivors survivors = audit::survivors_among(exports, group, {}, AgreedTime());
  for (const auto& [name, why] : survivors.others) exports.erase(name);
  const std::size_t needed = survivors.needed;
  while (exports.size() > needed) exports.erase(std::next(exports.begin(), random.below(exports.size())));
  return exports.size() == needed ? exports : Exports{};
}

// Returns how many answered requests were only in undecided slots.
std::size_t expect_nothing_lost(const Cluster& world, const Exports& exports) {
  const audit::AuditedGroup group = audited_group(world);
  const auto history = audit::longest_history(exports, group);
  BOOST_REQUIRE(history.has_value(), (history ? "" : history.error()));
  const std::unique_ptr<StateMachine> machine = group.make_service();
  const Roster founders = initial_roster(world.group().history().group(), world.group().roster().clients());
  Application restored(*machine, founders, world.group().execution_settings());
  for (const auto& [key, value] : history->leaves) BOOST_REQUIRE(restored.load(key, value));
  BOOST_REQUIRE(restored.root() == history->root);
  std::size_t rescued = 0;
  for (std::size_t i = 0; i < world.clients().submissions(); ++i) {
    const Submission& asked = world.clients().submission(i);
    if (!asked.result || restored.only_reads(*asked.request)) continue;
    const auto kept = restored.cached_answer(asked.request);
    BOOST_REQUIRE(kept, "slot " << asked.sequence.value << " is lost");
    BOOST_REQUIRE(asked.sequence <= history->last, "slot " << asked.sequence.value << " is lost");
    if (kept->verdict == SessionVerdict::duplicate) {
      BOOST_REQUIRE(kept->sequence == asked.sequence);
      BOOST_REQUIRE(kept->results == asked.results);
    }
    rescued += asked.sequence > history->decided ? 1 : 0;
  }
  return rescued;
}

BOOST_AUTO_TEST_CASE(a_restore_from_the_fewest_survivors_keeps_every_answer) {
  const std::uint64_t seeds = testing::by_tier(5, 100);
  for (const std::string_view engine : {"pbft", "raft"}) {
    scenario::DrawOptions options;
    options.engine = engine;
    options.profile = scenario::Profile::changes;
    std::size_t rescued = 0;
    for (std::uint64_t seed = 1; seed <= seeds; ++seed) {
      Random random(seed);
      std::size_t answers = 0;
      scenario::run_under_oracles(scenario::draw_scenario(seed, options), [&](Cluster& world) {
        world.hooks().on_tick = [&] {
          const std::size_t closed = world.clients().submissions() - world.clients().open_submissions();
          if (std::exchange(answers, closed) == closed && !random.percent(1)) return;
          BOOST_TEST_INFO_SCOPE("seed " << seed << ", at " << world.now_ms() << " ms");
          if (const Exports exports = fewest_survivors(world, random); !exports.empty())
            rescued += expect_nothing_lost(world, exports);
        };
      });
    }
    BOOST_TEST_MESSAGE(rescued << " answers were only in undecided slots");
    BOOST_TEST(rescued > 0u);
  }
}

}  // namespace
}  // namespace breakwater::sim::disaster_test
