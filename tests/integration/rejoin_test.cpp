// A replica that lost its disk comes back; a healthy one changes its keys; a store that is an old copy is found.
#include <fcntl.h>
#include <sys/file.h>
#include <unistd.h>

#include <algorithm>
#include <boost/test/unit_test.hpp>
#include <csignal>
#include <fstream>

#include "tests/integration/expectations.hpp"

namespace rejoin_test {

namespace {

using namespace breakwater::testing;
namespace fs = std::filesystem;

bool one_line(const std::string& text) { return std::ranges::count(text, '\n') == 1; }

Json rejoined(const Finished& finished) {
  BOOST_REQUIRE_MESSAGE(finished.exit_code == 0, finished);
  Json outcome = finished.json();
  BOOST_TEST(outcome["votes"] == true);
  BOOST_TEST(outcome["effective_from"].get<std::uint64_t>() >=
             outcome["readmitted_at"].get<std::uint64_t>() + 4 * HarborRig::kCheckpointInterval);
  return outcome;
}

void expect_nobody_accused(const HarborRig& rig) {
  const Json audit = rig.ask({"audit"});
  BOOST_TEST(audit["verdict"] == "safe");
  BOOST_TEST(audit["accused"].empty());
  BOOST_TEST(audit["certificates"]["invalid"] == 0);
}

// Leaves replica 2 with its old keys while the group expects the new ones, so no other replica hears it. `rejoin`
// reports that step in its second line of output. The pipe has no room for that line, so `rejoin` blocks there.
void cut_off_a_key_change(const HarborRig& rig) {
  std::array<int, 2> pipe{};
  BOOST_REQUIRE((::pipe2(pipe.data(), O_CLOEXEC) == 0 && ::fcntl(pipe[1], F_SETPIPE_SZ, 4096) == 4096));
  const std::string all_but_a_line(4096 - 100, '-');
  BOOST_REQUIRE(::write(pipe[1], all_but_a_line.data(), all_but_a_line.size()) == std::ssize(all_but_a_line));
  const std::string full = "/proc/" + std::to_string(::getpid()) + "/fd/" + std::to_string(pipe[1]);
  Process rejoin(
      {"bash", "-c", "exec " BREAKWATER_PROGRAM " rejoin --id 2 --dir '" + rig.dir().string() + "' >" + full});
  BOOST_REQUIRE(
      wait_until([&] { return rig.run({"status"}).out.find("run 'breakwater rejoin --id 2 ") != std::string::npos; }));
  rejoin.send_signal(SIGKILL);
  rejoin.finish();
  for (const int end : pipe) ::close(end);
}

// Copies a store while the group keeps working.
void copy_store(const HarborRig& rig, int id) {
  rig.stop();
  fs::copy(rig.replica_dir(id) / "store", rig.beside("copy"), fs::copy_options::recursive);
  rig.start();
}
void put_copy_in_place(const HarborRig& rig, int id) {
  fs::copy(rig.beside("copy"), rig.replica_dir(id) / "store", fs::copy_options::recursive);
}

}  // namespace

BOOST_AUTO_TEST_SUITE(rejoin)

BOOST_AUTO_TEST_CASE(a_lost_disk) {
  constexpr int kCommands = 800;
  const HarborRig rig;
  rig.start();
  Process replay = rig.begin({"replay", rig.trace(7, kCommands).string(), "--desks", "3", "--json"});
  BOOST_REQUIRE(wait_until([&] { return highest_executed(rig.status()) >= 20; }));
  rig.kill_replica(2);
  fs::remove_all(rig.replica_dir(2) / "store");

  // The replica refuses to start, and names the fix.
  const Finished refused = rig.run({"replica", "--id", "2"});
  BOOST_TEST(refused.exit_code == 2);
  BOOST_TEST(refused.err.find("is empty but the group has history") != std::string::npos, refused);
  BOOST_TEST(refused.err.find("breakwater rejoin --id 2") != std::string::npos, refused);
  const Finished started = rig.run({"start", "--detach"});  // a quorum answers, but one replica fails
  BOOST_TEST(started.exit_code == 2, started);
  BOOST_TEST(started.err.find("replica 2 ended") != std::string::npos, started);
  fs::remove(rig.replica_dir(2) / "key");

  const Json outcome = rejoined(rig.run({"rejoin", "--id", "2", "--json"}));
  BOOST_TEST(outcome["store"] == "empty");
  BOOST_TEST(outcome["incarnation"] == 1);
  expect_all_answered(replay.finish(), kCommands);

  // From now on, the quorum needs the readmitted replica.
  rig.kill_replica(3);
  const Json booked = rig.ask({"book", "--as", "operator", "open", "--voyage", "V9", "--class", "Z", "--suites", "2"});
  BOOST_TEST(booked["outcome"] == "accepted");
  rig.start();
  expect_agreement(rig);
  expect_nobody_accused(rig);
  // What replica 2 itself decided before is not known.
  BOOST_TEST(rig.ask({"audit"})["from"] == outcome["effective_from"].get<std::uint64_t>() + 1);
}

BOOST_AUTO_TEST_CASE(keys_change_under_load_and_again) {
  constexpr int kCommands = 1200;
  const HarborRig rig;
  rig.start();
  Process replay = rig.begin({"replay", rig.trace(8, kCommands).string(), "--desks", "3", "--json"});
  BOOST_REQUIRE(wait_until([&] { return highest_executed(rig.status()) >= 20; }));
  for (const int incarnation : {1, 2}) {
    const Json outcome = rejoined(rig.run({"rejoin", "--id", "1", "--json"}));
    BOOST_TEST(outcome["store"] == "kept");
    BOOST_TEST(outcome["incarnation"] == incarnation);
  }
  expect_all_answered(replay.finish(), kCommands);
  rig.kill_replica(3);
  rig.ask({"book", "--as", "operator", "open", "--voyage", "V9", "--class", "Z", "--suites", "2"});
  rig.start();
  // Keys come from the stores as well as from the file.
  rig.stop();
  rig.start();
  rig.ask({"book", "reserve", "--voyage", "V9", "--class", "Z", "--booking", "900077"});
  expect_agreement(rig);
  expect_nobody_accused(rig);
  BOOST_TEST(rig.ask({"audit"})["from"] == 1);
}

// An empty store is new only once: the second time the replica has forgotten what its new incarnation promised.
BOOST_AUTO_TEST_CASE(a_replica_that_was_readmitted_may_not_lose_its_store_either) {
  const HarborRig rig;
  rig.start();
  BOOST_TEST(rejoined(rig.run({"rejoin", "--id", "1", "--json"}))["store"] == "kept");
  for (const int incarnation : {2, 3}) {
    rig.stop();  // nobody remembers in memory what it said
    fs::remove_all(rig.replica_dir(1) / "store");
    const Finished refused = rig.run({"replica", "--id", "1"});
    BOOST_TEST(refused.exit_code == 2);
    BOOST_TEST(refused.err.find("of this replica has begun before") != std::string::npos, refused);
    BOOST_TEST(refused.err.find("breakwater rejoin --id 1") != std::string::npos, refused);
    BOOST_TEST(rig.run({"start", "--detach"}).exit_code == 2);  // the others start
    const Json outcome = rejoined(rig.run({"rejoin", "--id", "1", "--json"}));
    BOOST_TEST(outcome["store"] == "empty");
    BOOST_TEST(outcome["incarnation"] == incarnation);
  }
  expect_agreement(rig);
  expect_nobody_accused(rig);
}

BOOST_AUTO_TEST_CASE(two_at_once_would_lose_keys) {
  const HarborRig rig;
  rig.start();
  const int other = ::open((rig.dir() / "rejoin.lock").c_str(), O_RDWR | O_CREAT | O_CLOEXEC, 0600);
  BOOST_REQUIRE(::flock(other, LOCK_EX | LOCK_NB) == 0);
  const Finished refused = rig.run({"rejoin", "--id", "1"});
  BOOST_TEST(refused.exit_code == 2);
  BOOST_TEST(refused.err.find("another replica of this harbor is being readmitted") != std::string::npos, refused);
  ::close(other);
  BOOST_TEST(rejoined(rig.run({"rejoin", "--id", "1", "--json"}))["incarnation"] == 1);
}

BOOST_AUTO_TEST_CASE(a_key_change_that_is_cut_off_halfway) {
  const HarborRig rig;
  rig.start();
  cut_off_a_key_change(rig);
  rig.kill_replica(3);
  fs::remove_all(rig.replica_dir(3) / "store");

  // Two replicas hear each other, and could order nothing.
  BOOST_TEST(rejoined(rig.run({"rejoin", "--id", "2", "--json"}))["store"] == "kept");
  BOOST_TEST(rejoined(rig.run({"rejoin", "--id", "3", "--json"}))["store"] == "empty");
  expect_agreement(rig);
  expect_nobody_accused(rig);
}

BOOST_AUTO_TEST_CASE(keys_that_the_group_knows_are_lost) {
  const HarborRig rig;
  rig.start();
  cut_off_a_key_change(rig);
  fs::remove(rig.replica_dir(2) / "key.next");
  const Json outcome = rejoined(rig.run({"rejoin", "--id", "2", "--json"}));
  BOOST_TEST(outcome["store"] == "empty");
  BOOST_TEST(outcome["incarnation"] >= 2);
  expect_agreement(rig);
  expect_nobody_accused(rig);
}

// With other rules, the replica would hold suites longer or not at all, and its sales would differ from the others'.
BOOST_AUTO_TEST_CASE(who_begins_anew_goes_by_the_rules_of_the_group) {
  const HarborRig rig;
  rig.start();
  const std::string good = read_file(rig.cluster_file()), rule = "max_holds_per_client = ";
  std::string other = good;
  other.insert(other.find(rule) + rule.size(), "1");
  write_file(rig.cluster_file(), other);
  rig.kill_replica(2);
  fs::remove_all(rig.replica_dir(2) / "store");
  const Finished refused = rig.run({"rejoin", "--id", "2"});
  BOOST_TEST(refused.exit_code == 2, refused);
  BOOST_TEST(refused.err.find("cluster.toml has other rules than that of replicas ") != std::string::npos, refused);

  std::string mended = read_file(rig.cluster_file());  // it has the new keys
  mended.erase(mended.find(rule) + rule.size(), 1);
  write_file(rig.cluster_file(), mended);
  BOOST_TEST(rejoined(rig.run({"rejoin", "--id", "2", "--json"}))["votes"] == true);
  expect_agreement(rig);
  expect_nobody_accused(rig);
}

// `rejoin` reports the old file. It asks the group for nothing, because the group may lack a replica.
BOOST_AUTO_TEST_CASE(an_old_copy_of_the_cluster_file_and_a_lost_disk) {
  const HarborRig rig;
  rig.start();
  const std::string old_file = read_file(rig.cluster_file());
  rejoined(rig.run({"rejoin", "--id", "2", "--json"}));
  rig.stop();
  write_file(rig.cluster_file(), old_file);
  BOOST_TEST(rig.run({"start", "--detach"}).exit_code == 2);
  rig.kill_replica(3);
  fs::remove_all(rig.replica_dir(3) / "store");
  const Finished brought_up_to_date = rig.run({"rejoin", "--id", "2"});  // nobody checks its store
  BOOST_TEST(brought_up_to_date.exit_code == 2, brought_up_to_date);
  BOOST_TEST(brought_up_to_date.err.find("Now run: breakwater start") != std::string::npos, brought_up_to_date);
  BOOST_TEST(rig.run({"start", "--detach"}).exit_code == 2);  // replica 3 has no store
  BOOST_TEST(rejoined(rig.run({"rejoin", "--id", "3", "--json"}))["store"] == "empty");
  expect_agreement(rig);
  expect_nobody_accused(rig);
}

// The group reports the incarnations that the file lacks.
BOOST_AUTO_TEST_CASE(an_old_copy_of_the_cluster_file_is_brought_up_to_date) {
  const HarborRig rig;
  rig.start();
  const std::string old_file = read_file(rig.cluster_file());
  for (int i = 0; i < 2; ++i) rejoined(rig.run({"rejoin", "--id", "2", "--json"}));
  write_file(rig.cluster_file(), old_file);
  BOOST_TEST(rejoined(rig.run({"rejoin", "--id", "2", "--json"}))["incarnation"] == 3);
  rig.stop();
  rig.start();
  expect_agreement(rig);
  expect_nobody_accused(rig);
}

BOOST_AUTO_TEST_CASE(an_old_copy_of_a_store_is_found_and_readmitted) {
  const HarborRig rig;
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
  const Finished refused = rig.run({"replica", "--id", "2"});
  BOOST_TEST(refused.exit_code == 2);
  BOOST_TEST(refused.err.find("is an old copy") != std::string::npos, refused);
  BOOST_TEST(refused.err.find("breakwater rejoin --id 2") != std::string::npos, refused);
  const Json outcome = rejoined(rig.run({"rejoin", "--id", "2", "--json"}));
  BOOST_TEST(outcome["store"] == "empty");
  BOOST_TEST(fs::exists(rig.replica_dir(2) / "store.incarnation-0"));
  expect_agreement(rig);
  expect_nobody_accused(rig);
}

// `rejoin` may be killed at any moment. The next run continues where it stopped.
BOOST_AUTO_TEST_CASE(an_interrupted_rejoin_is_taken_up) {
  const HarborRig rig;
  rig.start();
  rig.ask({"book", "--as", "operator", "open", "--voyage", "V1", "--class", "A", "--suites", "5"});
  rig.kill_replica(2);
  fs::remove_all(rig.replica_dir(2) / "store");
  const auto interrupt_once = [&](const std::function<bool()>& moment) {
    Process run = rig.begin({"rejoin", "--id", "2", "--json"});
    BOOST_REQUIRE(wait_until([&] { return moment() || run.ended(); }));
    run.send_signal(SIGKILL);
    run.finish();
  };
  interrupt_once([&] { return fs::exists(rig.replica_dir(2) / "rejoin"); });
  interrupt_once([&] { return read_file(rig.cluster_file()).find("readmitted_at") != std::string::npos; });
  const Json outcome = rejoined(rig.run({"rejoin", "--id", "2", "--json"}));
  BOOST_TEST(outcome["incarnation"] == 1);
  BOOST_TEST(!fs::exists(rig.replica_dir(2) / "rejoin"));
  BOOST_TEST(!fs::exists(rig.replica_dir(2) / "key.next"));
  expect_agreement(rig);
  expect_nobody_accused(rig);
}

// A run that was given up says nothing about today's store.
BOOST_AUTO_TEST_CASE(a_replica_that_came_back_by_itself_keeps_its_store) {
  const HarborRig rig;
  rig.start();
  rig.kill_replica(3);
  // The timeout ends before `rejoin` finds that replica 3 does not work. So it asks the group for nothing.
  BOOST_TEST(rig.run({"rejoin", "--id", "3", "--timeout", "0.01"}).exit_code == 3);
  BOOST_TEST(read_file(rig.replica_dir(3) / "rejoin") == "lost\n");
  rig.start();
  BOOST_REQUIRE(wait_until([&] { return rig.status()["voting"] == 4; }));
  const Json outcome = rejoined(rig.run({"rejoin", "--id", "3", "--json"}));
  BOOST_TEST(outcome["store"] == "kept");
  BOOST_TEST(outcome["keys_changed"] == true);
  expect_agreement(rig);
  expect_nobody_accused(rig);
}

// The replica has started since that run, so its current store may be an old copy.
BOOST_AUTO_TEST_CASE(a_run_that_was_cut_short_vouches_for_no_later_store) {
  const HarborRig rig;
  rig.start();
  copy_store(rig, 1);
  Process cut_short = rig.begin({"rejoin", "--id", "1"});
  BOOST_REQUIRE(wait_until([&] { return read_file(rig.cluster_file()).find("readmitted_at") != std::string::npos; }));
  cut_short.send_signal(SIGKILL);
  cut_short.finish();
  if (fs::exists(rig.replica_dir(1) / "key.next")) {  // `start` alone would not get over that
    rejoined(rig.run({"rejoin", "--id", "1", "--json"}));
    write_file(rig.replica_dir(1) / "rejoin", "kept\n");
  }
  BOOST_TEST(rig.run({"start", "--detach"}).exit_code == 0);
  BOOST_REQUIRE(wait_until([&] { return executed(rig.status()["replicas"][1]) > 0; }));
  rig.stop();  // nobody remembers in memory what it said
  fs::remove_all(rig.replica_dir(1) / "store");
  put_copy_in_place(rig, 1);
  std::vector<Process> others;
  for (const char* id : {"0", "2", "3"}) others.push_back(rig.begin({"replica", "--id", id}));
  BOOST_REQUIRE(wait_until([&] { return rig.status()["voting"] == 3; }));
  const Json outcome = rejoined(rig.run({"rejoin", "--id", "1", "--json"}));
  BOOST_TEST(outcome["store"] == "empty");
  BOOST_TEST(outcome["incarnation"] == 2);
  expect_agreement(rig);
  rig.stop();
  for (Process& other : others) BOOST_TEST(other.finish().exit_code == 0);
}

// The replica works, but the store on disk is not the one that it has open.
BOOST_AUTO_TEST_CASE(a_store_that_was_put_in_place_under_a_running_replica) {
  const HarborRig rig;
  rig.start();
  copy_store(rig, 1);
  fs::rename(rig.replica_dir(1) / "store", rig.beside("the one that works"));
  put_copy_in_place(rig, 1);
  BOOST_TEST(rejoined(rig.run({"rejoin", "--id", "1", "--json"}))["store"] == "empty");
  expect_agreement(rig);
}

// One flipped bit is found when the replica starts again, and then no run may go on with that store.
BOOST_AUTO_TEST_CASE(a_store_that_turns_out_to_be_damaged_is_given_up) {
  const HarborRig rig;
  rig.start();
  expect_all_answered(rig.run({"replay", rig.trace(70, 60).string(), "--desks", "4", "--json"}), 60);
  const fs::path file = rig.replica_dir(1) / "store" / "data.mdb";
  const std::string content = read_file(file);
  std::fstream store(file, std::ios::binary | std::ios::in | std::ios::out);
  for (std::size_t at = 8192; at < content.size(); at += 512) {  // wherever the state lies
    store.seekp(static_cast<std::streamoff>(at));
    store.put(static_cast<char>(~content[at]));
  }
  store.close();
  Finished run = rig.run({"rejoin", "--id", "1", "--json"});
  for (int more = 0; run.exit_code == 2 && more < 2; ++more) run = rig.run({"rejoin", "--id", "1", "--json"});
  BOOST_TEST(rejoined(run)["store"] == "empty");
  expect_agreement(rig);
}

BOOST_AUTO_TEST_CASE(a_store_that_is_lost_again_before_its_readmission_counts) {
  const HarborRig rig;
  rig.start();
  rig.kill_replica(2);
  fs::remove_all(rig.replica_dir(2) / "store");
  Process cut_short = rig.begin({"rejoin", "--id", "2"});
  BOOST_REQUIRE(wait_until([&] { return read_file(rig.cluster_file()).find("readmitted_at") != std::string::npos; }));
  cut_short.send_signal(SIGKILL);
  cut_short.finish();
  rig.run({"start", "--detach"});
  rig.kill_replica(2);
  fs::remove_all(rig.replica_dir(2) / "store");
  const Finished told = rig.run({"rejoin", "--id", "2", "--json"});  // resumes the first run, and finds no store
  const Json outcome = told.exit_code == 0 ? told.json() : rejoined(rig.run({"rejoin", "--id", "2", "--json"}));
  BOOST_TEST(outcome["store"] == "empty");
  expect_agreement(rig);
  expect_nobody_accused(rig);
}

BOOST_AUTO_TEST_CASE(what_cannot_be_done_is_said_in_a_line) {
  const HarborRig raft({"--engine", "raft"});
  const Finished unsupported = raft.run({"rejoin", "--id", "1"});
  BOOST_TEST(unsupported.exit_code == 2);
  BOOST_TEST(one_line(unsupported.err), unsupported);
  BOOST_TEST(unsupported.err.find("not supported in a raft group") != std::string::npos, unsupported);
  const HarborRig rig;
  const Finished stranger = rig.run({"rejoin", "--id", "7"});
  BOOST_TEST(stranger.exit_code == 2);
  BOOST_TEST(stranger.err.find("replicas 0 to 3") != std::string::npos, stranger);
  const Finished alone = rig.run({"rejoin", "--id", "1"});  // nobody runs
  BOOST_TEST(alone.exit_code == 2);
  BOOST_TEST(one_line(alone.err), alone);
  BOOST_TEST(alone.err.find("it takes 3 to readmit") != std::string::npos, alone);
  BOOST_TEST(!fs::exists(rig.replica_dir(1) / "rejoin"));
}

BOOST_AUTO_TEST_SUITE_END()

}  // namespace rejoin_test
