// A group begins again from an exported checkpoint: real processes, under both engines.
#include <boost/test/data/monomorphic.hpp>
#include <boost/test/data/test_case.hpp>
#include <boost/test/unit_test.hpp>

#include "tests/integration/expectations.hpp"

namespace restore_test {

namespace {

using namespace breakwater::testing;
namespace fs = std::filesystem;
namespace data = boost::unit_test::data;

const std::vector<std::string> kEngines = {"pbft", "raft"};
constexpr int kKept = 990'001, kLost = 990'002, kNew = 990'003;  // bookings

Json reserve(const ClusterRig& rig, int booking, const std::string& suite) {
  return rig.ask({"book", "--as", "desk-8", "reserve", "--voyage", "RESTORED", "--suite", suite, "--booking",
                  std::to_string(booking)});
}

bool is_booked(const ClusterRig& rig, int booking) {
  const ProcessResult shown = rig.run({"book", "--as", "desk-8", "show", "--booking", std::to_string(booking)});
  BOOST_TEST_REQUIRE((shown.exit_code == 0 || shown.exit_code == 1), shown);
  return shown.exit_code == 0;
}

// Passes at least one checkpoint.
void work(const ClusterRig& rig, int seed) {
  constexpr int kCommands = 5 * ClusterRig::kCheckpointInterval;
  expect_all_answered(rig.run({"replay", rig.trace(seed, kCommands).string(), "--desks", "4", "--json"}), kCommands);
  expect_agreement(rig);
}

void start_and_book(const ClusterRig& rig) {
  rig.start();
  rig.ask({"book", "--as", "operator", "open", "--voyage", "RESTORED", "--class", "C", "--suites", "9"});
  reserve(rig, kKept, "C-1");
  work(rig, 81);
}

std::string export_from(const ClusterRig& rig, int id) {
  const std::string file = rig.scratch_path("checkpoint.bwc").string();
  rig.ask({"store", "export", file, "--replica", std::to_string(id)});
  return file;
}

// Returns a checkpoint that has kKept, of a stopped group that went on to book kLost.
std::string export_and_go_on(const ClusterRig& rig) {
  start_and_book(rig);
  rig.stop();
  const std::string file = export_from(rig, 1);
  rig.start();
  reserve(rig, kLost, "C-2");
  work(rig, 82);
  rig.stop();
  return file;
}

void expect_state_of_checkpoint(const ClusterRig& rig) {
  BOOST_TEST(is_booked(rig, kKept));
  BOOST_TEST(!is_booked(rig, kLost));
  reserve(rig, kNew, "C-2");
}

void expect_all_vote(const ClusterRig& rig, int replicas, int configuration) {
  Json status;
  const bool vote = wait_until([&] {
    status = rig.status();
    return status["voting"] == replicas;
  });
  BOOST_TEST((vote && status["n"] == replicas && status["configuration"] == configuration), status.dump());
}

void expect_safe_audit(const ClusterRig& rig) {
  const ProcessResult audit = rig.run({"audit", "--json"});
  BOOST_TEST(audit.exit_code == 0, audit);
  const Json report = audit.json();
  BOOST_TEST((report["verdict"] == "safe" && report["state_digests_equal"] == true), audit);
  BOOST_TEST((report["common_checkpoint"].is_number() && report["accused"].empty()), audit);
}

void restore_and_book_on(const ClusterRig& rig, const std::string& file, int configuration) {
  BOOST_TEST(rig.ask({"group", "restore", file})["configuration"] == configuration);
  rig.start();
  expect_all_vote(rig, rig.replicas(), configuration);
  expect_state_of_checkpoint(rig);
  work(rig, 83);
  expect_safe_audit(rig);
}

}  // namespace

BOOST_AUTO_TEST_SUITE(restores)

BOOST_DATA_TEST_CASE(a_restored_group_books_on, data::make(kEngines), engine) {
  const ClusterRig rig({"--engine", engine});
  restore_and_book_on(rig, export_and_go_on(rig), 2);
  BOOST_TEST(rig.ask({"audit"})["given_up_stores"] == rig.replicas());
  rig.stop();
  rig.start();
  BOOST_TEST(is_booked(rig, kNew));
}

BOOST_DATA_TEST_CASE(a_replica_that_missed_the_restore_is_not_followed, data::make(kEngines), engine) {
  const ClusterRig rig({"--engine", engine});
  const std::string file = export_and_go_on(rig), missed = rig.scratch_path("missed").string();
  fs::copy(rig.dir(), missed, fs::copy_options::recursive);
  rig.ask({"group", "restore", file});

  // It has the longest history, the first leader's address, and a head start.
  const Words old_replica = {BREAKWATER_PROGRAM, "replica", "--id", "0", "--dir", missed};
  {
    const Process old(old_replica);
    const auto old_one_answers = [&] {
      return run_process({BREAKWATER_PROGRAM, "status", "--json", "--dir", missed}).json()["replicas"][0]["up"] == true;
    };
    BOOST_REQUIRE(wait_until(old_one_answers));
    std::vector<Process> others;
    for (int id = 1; id < rig.replicas(); ++id) others.push_back(rig.begin({"replica", "--id", std::to_string(id)}));
    BOOST_REQUIRE(wait_until([&] { return rig.status()["quorum_healthy"] == true; }));
    expect_state_of_checkpoint(rig);
    BOOST_TEST(rig.status()["voting"] == rig.replicas() - 1);
    BOOST_TEST(!old.ended());
  }

  // With the new cluster.toml, it sees that its history was given up.
  fs::copy_file(rig.cluster_file(), fs::path(missed) / "cluster.toml", fs::copy_options::overwrite_existing);
  const ProcessResult refused = run_process(old_replica);
  BOOST_TEST((refused.exit_code == 2 && refused.err.contains("from which the group was restored")), refused);

  rig.start();
  work(rig, 83);
  BOOST_TEST(!is_booked(rig, kLost));
  expect_safe_audit(rig);
}

// The desk's counter is as old as the checkpoint, so nobody remembers the numbers in between.
BOOST_DATA_TEST_CASE(no_request_number_is_used_again, data::make(kEngines), engine) {
  const ClusterRig rig({"--engine", engine});
  const fs::path desk = rig.dir() / "clients" / "desk-8";
  start_and_book(rig);
  rig.stop();
  const std::string file = export_from(rig, 1);
  fs::copy(desk, rig.scratch_path("desk"), fs::copy_options::recursive);
  rig.start();
  const std::uint64_t used = reserve(rig, kLost, "C-2")["request"];
  rig.stop();
  fs::remove_all(desk);
  fs::rename(rig.scratch_path("desk"), desk);
  rig.ask({"group", "restore", file});
  rig.start();
  BOOST_TEST(reserve(rig, kNew, "C-2")["request"].get<std::uint64_t>() > used);
}

// The checkpoint knows nothing of the keys that these two members have now.
BOOST_DATA_TEST_CASE(a_checkpoint_may_be_older_than_two_replacements, data::make(kEngines), engine) {
  const ClusterRig rig({"--engine", engine});
  const auto replace = [&](int id) {
    rig.kill_replica(id);
    fs::remove_all(rig.replica_dir(id) / "store");
    rig.ask({"group", "change", "--replace", std::to_string(id)});
  };
  const std::string file = export_and_go_on(rig);
  rig.start();
  replace(1);
  expect_all_vote(rig, rig.replicas(), 2);
  replace(2);
  expect_all_vote(rig, rig.replicas(), 3);
  rig.stop();
  restore_and_book_on(rig, file, 4);
  replace(1);
  expect_all_vote(rig, rig.replicas(), 5);
  BOOST_TEST(is_booked(rig, kNew));
}

BOOST_DATA_TEST_CASE(a_group_is_restored_after_a_change, data::make(kEngines) * data::make({false, true}), engine,
                     is_at_reconfiguration) {
  const ClusterRig rig({"--engine", engine});
  const int grown = rig.replicas() + 1;
  start_and_book(rig);
  // The change takes a few slots, and the next regular checkpoint must not follow right after it.
  while (highest_executed(rig.status()) % ClusterRig::kCheckpointInterval > ClusterRig::kCheckpointInterval / 4)
    rig.run({"book", "cancel", "--booking", std::to_string(kNew)});
  const std::uint64_t first_slot = rig.ask({"group", "change", "--add", "127.0.0.1"})["from"];
  expect_all_vote(rig, grown, 2);
  if (!is_at_reconfiguration) work(rig, 84);
  rig.stop();
  const std::string file = export_from(rig, grown - 1);
  const Json checkpoint = rig.ask({"store", "verify", file});
  BOOST_TEST(checkpoint["configuration"] == 2);
  BOOST_TEST((checkpoint["sequence"] == first_slot - 1) == is_at_reconfiguration, checkpoint.dump());
  rig.start();
  reserve(rig, kLost, "C-2");
  rig.stop();
  restore_and_book_on(rig, file, 3);
  BOOST_TEST(rig.replicas() == grown);
}

BOOST_DATA_TEST_CASE(a_running_replica_exports_a_checkpoint, data::make(kEngines), engine) {
  constexpr int kCommands = 600;
  const ClusterRig rig({"--engine", engine});
  start_and_book(rig);
  const std::uint64_t before = highest_executed(rig.status());
  Process replay = rig.begin({"replay", rig.trace(85, kCommands).string(), "--desks", "4", "--json"});
  BOOST_REQUIRE(wait_until([&] { return highest_executed(rig.status()) > before; }));
  const std::string file = export_from(rig, 1);
  expect_all_answered(replay.finish(), kCommands);
  const Json checkpoint = rig.ask({"store", "verify", file});
  BOOST_TEST(checkpoint["certified"] == (engine == "pbft"));

  // A learner goes on from the file.
  BOOST_TEST(rig.ask({"store", "import", file, "--replica", "9"})["root"] == checkpoint["root"]);
  BOOST_TEST(rig.ask({"store", "check", "--replica", "9"})["contents"]["root"] == checkpoint["root"]);
  {
    const Process learner = rig.begin({"replica", "--learn", "--id", "9"});
    reserve(rig, kLost, "C-2");
    const std::uint64_t booked = highest_executed(rig.status());
    BOOST_TEST(wait_until([&] {
      const ProcessResult log = rig.run({"log", "--replica", "9", "--json"});
      const Json slots = log.exit_code == 0 ? log.json()["slots"] : Json::array();
      return !slots.empty() && slots.back()["sequence"] >= booked;
    }));
  }

  const ProcessResult refused = rig.run({"group", "restore", file});
  BOOST_TEST((refused.exit_code == 2 && refused.err.contains("stop all replicas first")), refused);
  rig.stop();
  restore_and_book_on(rig, file, 2);
}

BOOST_AUTO_TEST_SUITE_END()

}  // namespace restore_test
