// A state of many pages, whose records move while replicas crash, fetch it, and change the configuration.
#include <fmt/format.h>
#include <boost/test/data/test_case.hpp>

#include "tests/support/assertions.hpp"
#include "tests/support/reconfig_cluster.hpp"

namespace breakwater::hazards::large_state_test {

BOOST_AUTO_TEST_SUITE(large_state)

BOOST_DATA_TEST_CASE(records_move_between_pages_during_faults, boost::unit_test::data::xrange(1, 9), seed) {
  sim::ClusterOptions options = testing::changing(seed % 2 == 0 ? "pbft" : "raft");
  options.seed = seed;
  options.max_lag = 16;
  options.archive_retention = 200;  // or the newcomer may get all slots before it hears of a checkpoint
  testing::ReconfigCluster world(options);
  std::size_t dropped_pages = 0;
  world.hooks().on_commit = [&](std::uint32_t host, std::span<const Record> records) {
    const auto drops_page = [](const Record& record) { return record.table == Table::leaves && !record.value; };
    if (host == 0) dropped_pages += std::ranges::count_if(records, drops_page);
  };
  Random random(seed);
  std::vector<std::string> standing;
  std::uint64_t made = 0;
  const auto churn = [&](int slots) {
    for (; slots > 0; --slots) {
      std::vector<Bytes> commands;
      for (int i = 0; i < 8; ++i) {
        const std::string id = fmt::format("{:x>32}", ++made);
        if (standing.size() < 150) standing.push_back(id);
        else commands.push_back(booking::encode(booking::Cancel{std::exchange(standing[random.below(150)], id)}));
        commands.push_back(booking::encode(booking::Reserve{{{"V"}, std::nullopt, "A"}, id}));
      }
      world.clients().submit_commands(1, commands);
      BOOST_REQUIRE(world.settles());
    }
  };

  churn(60);
  const std::size_t dropped_before = dropped_pages;
  for (int i = 0; i < 3; ++i) {
    world.host(2).condition().fail_commit(random.below(24));
    churn(30);
    world.host(2).revive();
    churn(5);
  }
  world.host(2).crash();
  churn(100);
  world.host(2).restart();
  const sim::Operator& active_operator = world.group_changes().start({.add = {4}});
  churn(60);
  BOOST_REQUIRE(world.soon([&] { return active_operator.is_done() && world.group_changes().has_begun(); }));
  world.check_safe_and_live();

  BOOST_TEST(dropped_pages > dropped_before + 20);
  BOOST_TEST(world.host(4).replica().fetched_bytes() > 8192u);
  for (const std::uint32_t host : {2u, 4u})
    BOOST_TEST(world.soon(
        [&] { return world.host(host).replica().state_digest() == world.host(0).replica().state_digest(); }));
}

BOOST_AUTO_TEST_SUITE_END()

}  // namespace breakwater::hazards::large_state_test
