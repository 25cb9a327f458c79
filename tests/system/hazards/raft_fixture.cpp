#include "tests/system/hazards/raft_fixture.hpp"

#include <algorithm>
#include <boost/test/unit_test.hpp>

#include "tests/support/assertions.hpp"
#include "tests/support/occupied_suites.hpp"
#include "tests/support/sample.hpp"

namespace breakwater::hazards {

using namespace sim;

namespace {

ClusterOptions raft_group(Strategies strategies, std::uint32_t replicas, std::uint64_t seed) {
  ClusterOptions options;
  options.engine = "raft";
  options.replicas = replicas;
  options.seed = seed;
  options.byzantine = std::move(strategies);
  return options;
}

scenario::DrawOptions raft_worlds(std::uint32_t replicas, scenario::Profile profile) {
  scenario::DrawOptions options;
  options.engine = "raft";
  options.replicas = replicas;
  options.profile = profile;
  return options;
}

}  // namespace

RaftFixture::RaftFixture(Strategies strategies, std::uint32_t replicas, std::uint64_t seed)
    : world(raft_group(std::move(strategies), replicas, seed)), replicas_(replicas) {
  world.observe(oracles);
}

void RaftFixture::open() {
  world.clients().submit(0, booking::Open{"V", "A", 0, {"S11", "S12"}});
  BOOST_TEST_REQUIRE(answered());
}

std::size_t RaftFixture::reserve(std::uint32_t client, std::uint64_t booking, const std::string& suite) {
  return world.clients().submit(client, booking::Reserve{{{"V"}, suite, std::nullopt}, std::to_string(booking), {}});
}

bool RaftFixture::answered(std::uint64_t limit_ms) {
  return world.run_until([&] { return world.all_answered(); }, limit_ms);
}

bool RaftFixture::waits_until_leads(std::uint32_t id) {
  return world.run_until([&] { return world.host(id).status().role == ReplicaRole::leader; }, 10'000);
}

std::vector<std::uint32_t> RaftFixture::correct() const {
  std::vector<std::uint32_t> ids;
  for (std::uint32_t id = 0; id < replicas_; ++id) {
    if (!world.options().is_byzantine(id)) ids.push_back(id);
  }
  return ids;
}

void RaftFixture::broadcast_as(std::uint32_t byzantine_id, const MessagePtr& message) {
  for (std::uint32_t id = 0; id < replicas_; ++id) {
    if (id != byzantine_id) world.network().inject(ReplicaId(byzantine_id), ReplicaId(id), message);
  }
}

std::vector<raft::ArchivedEntry> RaftFixture::archive(std::uint32_t id) {
  std::vector<raft::ArchivedEntry> slots;
  const auto scanned = world.host(id).store().scan(Table::archive, {}, [&](ByteView, ByteView value) {
    slots.push_back(raft::decode_archived(value).value());
    return true;
  });
  BOOST_TEST_REQUIRE(scanned.has_value());
  return slots;
}

std::set<booking::BookingId> RaftFixture::buyers_of(const std::string& suite) {
  std::set<booking::BookingId> buyers;
  for (const std::uint32_t id : correct()) {
    booking::BookingMachine machine;
    for (const raft::ArchivedEntry& slot : archive(id)) {
      if (slot.entry.batch == nullptr) continue;
      for (const RequestPtr& request : slot.entry.batch->requests) {
        const auto commands = decode_commands(request->body);
        machine.apply(commands.value().at(0),
                      {request->client, world.group().roster().client(request->client)->role, slot.entry.batch->time});
      }
    }
    for (const auto& taken : occupied_suites(machine)) {
      if (taken.suite == suite) buyers.insert(taken.booking);
    }
  }
  return buyers;
}

std::uint64_t first_seed_that_violates(const std::string& property, const Strategies& strategies,
                                       scenario::Profile profile) {
  scenario::DrawOptions options = raft_worlds(3, profile);
  options.byzantine = strategies;
  for (std::uint64_t seed = 1; seed <= 1000; ++seed) {
    const auto violation = scenario::run_under_oracles(scenario::draw_scenario(seed, options)).violation;
    if (!violation || violation->property != property) continue;
    BOOST_TEST_MESSAGE(property << " at seed " << seed << ": " << violation->detail);
    return seed;
  }
  return 0;
}

void expect_worlds_hold(const std::vector<fault::Fault>& kinds, std::uint32_t replicas, bool bad_network) {
  const std::uint64_t seeds = testing::by_tier(12, 60);
  std::uint64_t took_effect = 0;
  for (std::uint64_t seed = 1; seed <= seeds; ++seed) {
    scenario::Scenario plan = scenario::draw_scenario(seed, raft_worlds(replicas, scenario::Profile::brutal));
    std::erase_if(plan.steps, [&](const scenario::Step& step) {
      const bool ends = step.as<fault::RestartAll>() || step.as<fault::Heal>() || step.as<fault::FreeDisk>() ||
                        step.as<fault::Recover>();
      return step.fault() && !ends && std::ranges::count(kinds, step.fault()->index(), &fault::Fault::index) == 0;
    });
    ClusterOptions& o = plan.options;
    o.quorum_delay_ms = 0;
    if (!bad_network) o.drop_percent = o.duplicate_percent = o.tail_percent = 0;
    const RunResult outcome = scenario::run_under_oracles(plan);
    if (outcome.violation) {
      BOOST_ERROR("seed " << seed << ": " << outcome.violation->property << ": " << outcome.violation->detail);
    }
    for (const fault::Fault& kind : kinds) {
      const auto count = outcome.faults.find(fault::kind_of(kind).counter);
      took_effect += count == outcome.faults.end() ? 0 : count->second;
    }
  }
  BOOST_TEST(took_effect >= testing::by_tier(3, 10));
}

}  // namespace breakwater::hazards
