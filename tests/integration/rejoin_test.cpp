// A replica refuses to start when it has lost its store, or when its store is an old copy.
#include <boost/test/unit_test.hpp>

#include "tests/integration/expectations.hpp"

namespace rejoin_test {

namespace {

using namespace breakwater::testing;
namespace fs = std::filesystem;

// Copies a store while the group keeps working.
void copy_store(const ClusterRig& rig, int id) {
  rig.stop();
  fs::copy(rig.replica_dir(id) / "store", rig.scratch_path("copy"), fs::copy_options::recursive);
  rig.start();
}
void put_copy_in_place(const ClusterRig& rig, int id) {
  fs::copy(rig.scratch_path("copy"), rig.replica_dir(id) / "store", fs::copy_options::recursive);
}

}  // namespace

BOOST_AUTO_TEST_SUITE(rejoin)

BOOST_AUTO_TEST_CASE(a_lost_disk) {
  constexpr int kCommands = 800;
  const ClusterRig rig;
  rig.start();
  Process replay = rig.begin({"replay", rig.trace(7, kCommands).string(), "--desks", "3", "--json"});
  BOOST_REQUIRE(wait_until([&] { return highest_executed(rig.status()) >= 20; }));
  rig.kill_replica(2);
  fs::remove_all(rig.replica_dir(2) / "store");

  // The replica refuses to start, and names the fix.
  const ProcessResult refused = rig.run({"replica", "--id", "2"});
  BOOST_TEST(refused.exit_code == 2);
  BOOST_TEST(refused.err.find("is missing or empty") != std::string::npos, refused);
  BOOST_TEST(refused.err.find("breakwater rejoin --id 2") != std::string::npos, refused);
  const ProcessResult started = rig.run({"start", "--detach"});  // a quorum answers, but one replica fails
  BOOST_TEST(started.exit_code == 2, started);
  BOOST_TEST(started.err.find("replica 2 ended") != std::string::npos, started);
  expect_all_answered(replay.finish(), kCommands);
}

BOOST_AUTO_TEST_CASE(an_old_copy_of_a_store_is_found) {
  const ClusterRig rig;
  rig.start();
  const auto book = [&](int voyage) {
    rig.ask({"book", "--as", "operator", "open", "--voyage", "V" + std::to_string(voyage), "--class", "A", "--suites",
             "1"});
  };
  book(0);
  copy_store(rig, 2);
  for (int i = 1; i <= 20; ++i) book(i);
  BOOST_REQUIRE(wait_until([&] { return executed(rig.status()["replicas"][2]) >= 21; }));
  rig.kill_replica(2);
  fs::remove_all(rig.replica_dir(2) / "store");
  put_copy_in_place(rig, 2);

  const Json audit = rig.run({"audit", "--json"}).json();
  BOOST_TEST(audit["verdict"] == "safe");
  BOOST_TEST(audit["to"] < audit["slots"]);  // the verdict covers only the slots that the copy holds
  const ProcessResult refused = rig.run({"replica", "--id", "2"});
  BOOST_TEST(refused.exit_code == 2);
  BOOST_TEST(refused.err.find("is an old copy") != std::string::npos, refused);
  BOOST_TEST(refused.err.find("breakwater rejoin --id 2") != std::string::npos, refused);
}

BOOST_AUTO_TEST_SUITE_END()

}  // namespace rejoin_test
