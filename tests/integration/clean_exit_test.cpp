// Starting twice, stopping, and what `status` reports then.
#include <signal.h>

#include <algorithm>
#include <boost/test/unit_test.hpp>
#include <fstream>
#include <set>

#include "tests/integration/expectations.hpp"

namespace clean_exit_test {

namespace {

using namespace breakwater::testing;

constexpr auto kReplicas = static_cast<std::size_t>(ClusterRig::kReplicas);

void expect_fields(const Json& json, const std::set<std::string>& names) {
  for (const std::string& name : names) BOOST_TEST(json.contains(name), name << " is missing in " << json.dump());
}

const std::set<std::string> kStatusFields = {"engine",         "n",       "f",        "quorum",
                                             "quorum_healthy", "cluster", "survives", "replicas"};
const std::set<std::string> kReplicaFields = {
    "id",           "up",       "role",      "view",     "chosen",   "executed", "stable_checkpoint",
    "state_digest", "suspects", "byzantine", "uptime_s", "rss_bytes"};

}  // namespace

BOOST_AUTO_TEST_SUITE(clean_exit)

BOOST_AUTO_TEST_CASE(a_second_start_starts_nothing) {
  const ClusterRig rig;
  rig.start();
  std::vector<pid_t> before = rig.processes();
  BOOST_TEST(before.size() == kReplicas);
  rig.start();
  std::vector<pid_t> after = rig.processes();
  std::ranges::sort(before);
  std::ranges::sort(after);
  BOOST_TEST(before == after, boost::test_tools::per_element());
}

BOOST_AUTO_TEST_CASE(stop_leaves_nothing) {
  const ClusterRig rig;
  rig.start();
  rig.stop();
  BOOST_TEST(rig.processes().empty());
  for (int id = 0; id < ClusterRig::kReplicas; ++id) BOOST_TEST(!std::filesystem::exists(rig.replica_dir(id) / "pid"));
  rig.stop();  // succeeds although there is nothing to stop
}

BOOST_AUTO_TEST_CASE(stop_finds_a_replica_in_the_default_cluster_directory) {
  const TemporaryDirectory here;
  const auto begin = [&](Words words) {
    words.insert(words.begin(), {"env", "-u", "BREAKWATER_DIR", "-C", here.path().string(), BREAKWATER_PROGRAM});
    return Process(words);
  };
  BOOST_REQUIRE(begin({"init", "--desks", "1"}).finish().exit_code == 0);
  Process replica = begin({"replica", "--id", "01"});
  BOOST_REQUIRE(wait_until([&] { return std::filesystem::exists(here.path() / "cluster/replica-1/pid"); }));
  BOOST_REQUIRE(begin({"stop"}).finish().exit_code == 0);
  BOOST_TEST(replica.finish().exit_code == 0);
}

// Root may search any directory. But a link to itself fails in the same way as a directory that is not ours.
BOOST_AUTO_TEST_CASE(an_unreadable_default_cluster_directory_does_not_affect_others) {
  const TemporaryDirectory here;
  std::filesystem::create_symlink("cluster", here.path() / "cluster");
  const ProcessResult init =
      run_process({"env", "-C", here.path().string(), BREAKWATER_PROGRAM, "init", "--dir", "other", "--desks", "1"});
  BOOST_TEST(init.exit_code == 0, init);
}

BOOST_AUTO_TEST_CASE(a_start_that_is_refused_starts_nothing) {
  const ClusterRig rig({"--fault-injection"});
  rig.start();
  for (const int id : {0, 1}) rig.kill_replica(id);
  const ProcessResult refused = rig.run({"start", "--byzantine", "3=silent"});
  BOOST_TEST(refused.exit_code == 2, refused);
  BOOST_TEST(rig.processes().size() == kReplicas - 2);
}

// Otherwise secret keys would stay on the disk without anybody knowing.
BOOST_AUTO_TEST_CASE(an_interrupted_init_leaves_nothing) {
  const TemporaryDirectory place;
  const auto has_any = [&] { return !std::filesystem::is_empty(place.path()); };
  Process init({BREAKWATER_PROGRAM, "init", "--desks", "10000", "--dir", (place.path() / "cluster").string()});
  BOOST_REQUIRE(wait_until(has_any));
  init.send_signal(SIGINT);
  const ProcessResult finished = init.finish();
  BOOST_TEST(finished.exit_code == 2, finished);
  BOOST_TEST(!has_any());
}

BOOST_AUTO_TEST_CASE(stop_ends_a_start_that_is_under_way) {
  const ClusterRig rig;
  Process start = rig.begin({"start", "--detach"});
  BOOST_REQUIRE(wait_until([&] { return std::filesystem::exists(rig.replica_dir(0) / "pid") || start.ended(); }));
  rig.stop();
  start.finish();
  BOOST_TEST(rig.processes().empty());
}

BOOST_AUTO_TEST_CASE(stop_ends_what_was_started_by_hand) {
  const ClusterRig rig;
  Process by_hand = rig.begin({"replica", "--id", "2"});
  BOOST_REQUIRE(wait_until([&] { return std::filesystem::exists(rig.replica_dir(2) / "pid"); }));
  rig.stop();
  BOOST_TEST(by_hand.finish().exit_code == 0);
  BOOST_TEST(rig.processes().empty());
}

// Process ids are reused: a stale pid file may name the same replica of another cluster.
BOOST_AUTO_TEST_CASE(a_stale_pid_file_harms_no_other_cluster) {
  const ClusterRig rig, neighbour;
  rig.start();
  neighbour.start();
  rig.kill_replica(0);
  write_file(rig.replica_dir(0) / "pid", read_file(neighbour.replica_dir(0) / "pid"));
  BOOST_TEST(rig.run({"start", "--detach"}).exit_code == 0);
  BOOST_TEST(wait_until([&] { return rig.status()["replicas"][0]["up"] == true; }, std::chrono::seconds(10)));
  rig.stop();
  BOOST_TEST(neighbour.processes().size() == kReplicas);
}

// Ctrl-C, Ctrl-\\, and a terminal that is closed.
BOOST_AUTO_TEST_CASE(a_signal_to_start_stops_all_replicas) {
  const ClusterRig rig;
  for (const int signal : {SIGINT, SIGQUIT, SIGHUP}) {
    Process foreground = rig.begin({"start"});
    BOOST_REQUIRE(wait_until([&] { return foreground.has_printed("ready"); }));
    foreground.send_signal(signal);
    const ProcessResult finished = foreground.finish();
    BOOST_TEST(finished.exit_code == 0, finished);
    BOOST_TEST(finished.out == "ready\n", finished);
    BOOST_TEST(rig.processes().empty());
  }
}

BOOST_AUTO_TEST_CASE(start_fails_when_its_replicas_are_killed) {
  const ClusterRig rig;
  for (const int signal : {SIGTERM, SIGKILL}) {
    Process foreground = rig.begin({"start"});
    BOOST_REQUIRE(wait_until([&] { return foreground.has_printed("ready"); }));
    for (const pid_t pid : rig.processes()) {
      if (pid != foreground.pid()) ::kill(pid, signal);
    }
    BOOST_TEST(foreground.finish().exit_code == (signal == SIGTERM ? 0 : 2));
  }
}

BOOST_AUTO_TEST_CASE(nohup_keeps_start_alive) {
  const ClusterRig rig;
  Process start({"nohup", BREAKWATER_PROGRAM, "start", "--dir", rig.dir().string()});
  BOOST_REQUIRE(wait_until([&] { return start.has_printed("ready"); }));
  std::uint64_t ignored = 0;
  std::ifstream status("/proc/" + std::to_string(start.pid()) + "/status");
  for (std::string word; status >> word;) {
    if (word == "SigIgn:") status >> std::hex >> ignored;
  }
  BOOST_TEST((ignored & (1u << (SIGHUP - 1))) != 0u);
  start.send_signal(SIGTERM);
  BOOST_TEST(start.finish().exit_code == 0);
}

BOOST_AUTO_TEST_CASE(nothing_runs_on_for_a_reader_that_has_gone) {
  const ClusterRig rig;
  const auto piped = [&](const std::string& words) {
    const std::string command = BREAKWATER_PROGRAM " " + words + " --dir " + rig.dir().string();
    return run_process({"bash", "-c", command + " | true; exit ${PIPESTATUS[0]}"});
  };
  BOOST_TEST(piped("start").exit_code == 3);
  BOOST_TEST(rig.processes().empty());
}

BOOST_AUTO_TEST_CASE(a_limit_on_files_is_a_full_disk) {
  const ClusterRig rig;
  rig.start();
  rig.ask({"book", "--as", "operator", "open", "--voyage", "V1", "--class", "C", "--suites", "2"});
  const std::string output = rig.scratch_path("output").string();
  write_file(output, std::string(1024, ' '));
  const std::string book =
      BREAKWATER_PROGRAM " book reserve --voyage V1 --class C --booking 7 --dir " + rig.dir().string();
  const ProcessResult booked = run_process({"bash", "-c", "ulimit -f 1; " + book + " >> " + output});
  BOOST_TEST(booked.exit_code == 3, booked);
  BOOST_TEST(booked.err.find("the command succeeded, but its output could not be written") != std::string::npos,
             booked);
  BOOST_TEST(rig.ask({"book", "show", "--booking", "7"})["outcome"] == "accepted");
}

BOOST_AUTO_TEST_CASE(status_has_every_field) {
  const ClusterRig rig;
  rig.start();
  expect_agreement(rig);
  const Json status = rig.ask({"status"});
  expect_fields(status, kStatusFields);
  BOOST_TEST(status["engine"] == "pbft");
  BOOST_TEST(status["n"] == 4);
  BOOST_TEST(status["f"] == 1);
  BOOST_TEST(status["quorum"] == 3);
  BOOST_TEST_REQUIRE(status["replicas"].size() == kReplicas);
  for (const Json& replica : status["replicas"]) {
    expect_fields(replica, kReplicaFields);
    BOOST_TEST(replica["up"] == true);
    BOOST_TEST(replica["rss_bytes"] > 0);
    BOOST_TEST(replica["suspects"] == Json::array());
    BOOST_TEST(replica["byzantine"].is_null());
  }
}

BOOST_AUTO_TEST_CASE(status_of_stopped_replicas) {
  const ClusterRig rig;
  rig.start();
  rig.kill_replica(1);
  BOOST_TEST(rig.run({"status", "--json"}).exit_code == 0);  // three of four are a quorum
  rig.kill_replica(2);
  BOOST_TEST(rig.run({"status", "--json"}).exit_code == 3);
  rig.stop();
  const ProcessResult finished = rig.run({"status", "--json"});
  BOOST_TEST(finished.exit_code == 3, finished);
  const Json status = finished.json();
  expect_fields(status, kStatusFields);
  BOOST_TEST(status["quorum_healthy"] == false);
  BOOST_TEST_REQUIRE(status["replicas"].size() == kReplicas);
  for (const Json& replica : status["replicas"]) {
    expect_fields(replica, kReplicaFields);
    BOOST_TEST(replica["up"] == false);
  }
}

BOOST_AUTO_TEST_SUITE_END()

}  // namespace clean_exit_test
