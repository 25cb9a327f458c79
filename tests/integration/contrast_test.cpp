// The table of `contrast` must agree with the fault models, and with an audit of the clusters that it leaves.
#include <signal.h>

#include <algorithm>
#include <boost/test/unit_test.hpp>
#include <set>

#include "net/codec/client.hpp"
#include "sdk/client/cluster_client.hpp"
#include "tests/integration/cluster_rig.hpp"

namespace contrast_test {

namespace {

using namespace breakwater::testing;

ProcessResult contrast(Words words) {
  words.insert(words.begin(), {BREAKWATER_PROGRAM, "contrast"});
  return Process(words).finish();
}

const Json& row(const Json& rows, const std::string& fault) {
  return *std::ranges::find_if(rows, [&](const Json& r) { return r["fault"] == fault; });
}

// The audit must report the same verdict, sales and accused replicas. Returns its report.
Json expect_same_audit(const Json& output) {
  const std::string cluster = output["dir"];
  const ProcessResult audit = Process({BREAKWATER_PROGRAM, "audit", "--dir", cluster, "--json"}).finish();
  BOOST_TEST(audit.exit_code == (output["safe"] == true ? 0 : 1), audit);
  const Json report = audit.json();
  BOOST_TEST(report["double_sold"] == output["double_sold"]);
  BOOST_TEST(report["accused"] == output["accused"]);
  std::set<std::string> kinds;
  for (const Json& evidence : report["evidence"]) {
    kinds.insert(evidence["kind"]);
    const ProcessResult verified =
        Process({BREAKWATER_PROGRAM, "evidence", "verify", evidence["file"], "--roster", cluster + "/cluster.toml"})
            .finish();
    BOOST_TEST(verified.exit_code == 0, verified);
  }
  BOOST_TEST(Json(kinds) == output["proofs"]);
  return report;
}

bool is_sold_twice(const Json& output, const std::string& suite) {
  return std::ranges::any_of(output["double_sold"], [&](const Json& sale) { return sale["suite"] == suite; });
}

// One cluster ran both engines, so its audit must report what both did.
void expect_a_change_that_ends_the_double_sales(const Json& changed) {
  const Json &raft = changed["raft"], &pbft = changed["pbft"];
  BOOST_TEST(raft["dir"] == pbft["dir"]);
  BOOST_TEST((raft["n"] == 3 && pbft["n"] == 4));
  BOOST_TEST((raft["safe"] == false && !raft["double_sold"].empty() && raft["accused"].empty()), raft["detail"]);
  BOOST_TEST((pbft["safe"] == true && pbft["live"] == true && pbft["double_sold"].empty()), pbft.dump());
  BOOST_TEST(pbft["accused"] == Json::array({0}));
  const std::uint64_t reconfiguration = raft["slots"]["to"];
  BOOST_TEST((pbft["slots"]["from"] == reconfiguration + 1 && pbft["slots"]["to"] > reconfiguration + 1), pbft.dump());

  Json whole = pbft;
  whole["safe"] = false;
  whole["double_sold"] = raft["double_sold"];
  const Json report = expect_same_audit(whole);
  for (const char* findings : {"conflicts", "double_sold"}) {
    BOOST_TEST(!report[findings].empty());
    BOOST_TEST(
        std::ranges::all_of(report[findings], [&](const Json& one) { return one["sequence"] <= reconfiguration; }));
  }
}

}  // namespace

BOOST_AUTO_TEST_SUITE(contrast_of_fault_models)

BOOST_AUTO_TEST_CASE(every_row_is_as_its_fault_model_says) {
  const TemporaryDirectory place;
  const std::string keep = (place.path() / "kept").string();
  const ProcessResult finished = contrast({"--over-budget", "--keep", keep, "--json"});
  BOOST_TEST(finished.exit_code == 0, finished);
  const Json rows = finished.json()["rows"];
  BOOST_TEST_REQUIRE(rows.size() == 6u);
  for (const char* fault : {"crash-stop", "crash-recovery", "partition"}) {
    for (const char* engine : {"raft", "pbft"}) {
      const Json output = row(rows, fault)[engine];
      BOOST_TEST((output["safe"] == true && output["live"] == true), fault << " " << output.dump());
      BOOST_TEST((output["double_sold"].empty() && output["accused"].empty()), fault << " " << output.dump());
    }
  }
  for (const char* engine : {"raft", "pbft"}) {
    const Json over_f = row(rows, "crash-stop")[engine]["over_f"];
    BOOST_TEST((over_f["safe"] == true && over_f["live"] == false), over_f.dump());
  }
  const Json lied_to = row(rows, "byzantine");
  BOOST_TEST((lied_to["raft"]["safe"] == false && is_sold_twice(lied_to["raft"], "S12")), lied_to["raft"].dump());
  BOOST_TEST((lied_to["pbft"]["safe"] == true && lied_to["pbft"]["double_sold"].empty()), lied_to["pbft"].dump());
  BOOST_TEST(lied_to["pbft"]["accused"] == Json::array({0}));
  const Json colluded = row(rows, "over-budget");
  BOOST_TEST(colluded["raft"].is_null());
  BOOST_TEST((colluded["pbft"]["safe"] == false && colluded["pbft"]["accused"] == Json({0, 1})),
             colluded["pbft"].dump());
  expect_a_change_that_ends_the_double_sales(row(rows, "raft-to-pbft"));
  for (const Json& r : rows) {
    if (r["fault"] == "raft-to-pbft") continue;
    for (const char* engine : {"raft", "pbft"}) {
      if (!r[engine].is_null()) expect_same_audit(r[engine]);
    }
  }
}

BOOST_AUTO_TEST_CASE(one_row_alone_leaves_nothing_behind) {
  const TemporaryDirectory place;
  const ProcessResult finished = Process({"/usr/bin/env", "TMPDIR=" + place.path().string(), BREAKWATER_PROGRAM,
                                          "contrast", "--only", "byzantine", "--json"})
                                     .finish();
  BOOST_TEST(finished.exit_code == 0, finished);
  BOOST_TEST(finished.json()["rows"].size() == 1u);
  BOOST_TEST(std::filesystem::is_empty(place.path()));
}

BOOST_AUTO_TEST_CASE(a_mistake_gets_a_line) {
  const TemporaryDirectory place;
  write_file(place.path() / "something", "of somebody's");
  const ProcessResult kept = contrast({"--keep", place.path().string()});
  BOOST_TEST((kept.exit_code == 2 && kept.err.find("not empty") != std::string::npos), kept);
  const ProcessResult unknown = contrast({"--only", "earthquake"});
  BOOST_TEST((unknown.exit_code == 2 && unknown.err.find("crash-stop") != std::string::npos), unknown);
}

// The interruption may come at any time, even while a group starts. Closing the terminal has the same effect.
BOOST_AUTO_TEST_CASE(an_interruption_leaves_nothing_running) {
  for (const int number : {SIGINT, SIGHUP}) {
    for (std::size_t replicas = 0; replicas <= 3; ++replicas) {
      const TemporaryDirectory place;
      const std::filesystem::path kept = place.path() / "kept";  // created once it handles signals
      Process running({BREAKWATER_PROGRAM, "contrast", "--keep", kept.string()});
      const auto started = [&] {  // contrast itself is a process, too
        return std::filesystem::exists(kept) && place.processes().size() > replicas;
      };
      BOOST_TEST_REQUIRE(wait_until(started));
      running.send_signal(number);
      const ProcessResult finished = running.finish();
      BOOST_TEST(finished.exit_code == 3, finished);
      BOOST_TEST(finished.err.find("interrupted") != std::string::npos, finished);
      BOOST_TEST(place.processes().empty());
    }
  }
}

// The change starts a fourth replica, which must stop too.
BOOST_AUTO_TEST_CASE(an_interruption_during_the_change_leaves_nothing_running) {
  const TemporaryDirectory place;
  const std::filesystem::path kept = place.path() / "kept";
  Process running({BREAKWATER_PROGRAM, "contrast", "--only", "raft-to-pbft", "--keep", kept.string()});
  BOOST_TEST_REQUIRE(wait_until([&] { return std::filesystem::exists(kept / "raft-to-pbft" / "replica-3"); }));
  running.send_signal(SIGINT);
  const ProcessResult finished = running.finish();
  BOOST_TEST(finished.exit_code == 3, finished);
  BOOST_TEST(place.processes().empty());
}

BOOST_AUTO_TEST_CASE(a_directory_that_cannot_be_made_is_refused_in_one_line) {
  const TemporaryDirectory place;
  const std::string file = (place.path() / "file").string();
  write_file(file, "");
  for (const std::string& keep : {file, file + "/kept", std::string("/proc/kept")}) {
    const ProcessResult refused = contrast({"--keep", keep});
    BOOST_TEST((refused.exit_code == 2 && refused.err.find("--keep " + keep) != std::string::npos), refused);
    BOOST_TEST(std::ranges::count(refused.err, '\n') == 1, refused);
  }
}

BOOST_AUTO_TEST_SUITE_END()

BOOST_AUTO_TEST_SUITE(fault_command)

namespace {

// Sends the frame to replica 0, past the checks of the command line, until that counts this rejection.
void expect_rejection(const ClusterRig& rig, const std::string& sender, const breakwater::SetFaults& faults,
                      const std::string& counter) {
  BOOST_REQUIRE(!breakwater::crypto_init());
  breakwater::ClusterClient client(breakwater::open_cluster(rig.dir().string()), sender);
  BOOST_TEST(!rig.status()["replicas"][0]["counters"].contains(counter));
  BOOST_TEST(wait_until([&] {
    client.transport().send(breakwater::ReplicaId(0), breakwater::encode_frame(faults));
    client.transport().poll(std::chrono::milliseconds(50), [](auto, auto) {});
    return rig.status()["replicas"][0]["counters"].contains(counter);
  }));
  BOOST_TEST(rig.status()["replicas"][0]["byzantine"].is_null());
}

void expect_one_line(const ProcessResult& refused, const std::string& part) {
  BOOST_TEST((refused.exit_code == 2 && refused.err.contains(part)), refused);
  BOOST_TEST(std::ranges::count(refused.err, '\n') == 1, refused);
}

}  // namespace

BOOST_AUTO_TEST_CASE(a_running_replica_lies_and_stops_lying) {
  const ClusterRig rig({"--fault-injection"});
  rig.start();
  const std::string pid = read_file(rig.replica_dir(0) / "pid");
  expect_rejection(rig, "desk-2", {"silent"}, "rejected_not_permitted");
  expect_rejection(rig, "operator", {"silent", "not a scenario"}, "rejected_malformed");
  expect_one_line(rig.run({"fault", "set", "7", "silent"}), "no replica 7");
  expect_one_line(rig.run({"fault", "set", "0", "earthquake"}), "earthquake");

  BOOST_TEST(rig.ask({"fault", "set", "0", "equivocate"})["confirmed"] == Json::array({0}));
  BOOST_TEST(rig.status()["replicas"][0]["byzantine"] == "equivocate");
  BOOST_TEST(read_file(rig.replica_dir(0) / "log").contains("FAULT INJECTION: this replica is Byzantine"));
  rig.ask({"book", "--as", "operator", "open", "--voyage", "V", "--class", "S", "--suites", "3"});
  BOOST_TEST(wait_until([&] { return rig.status()["replicas"][1]["suspects"] == Json::array({0}); }));

  BOOST_TEST(rig.ask({"fault", "clear"})["confirmed"] == Json({0, 1, 2, 3}));
  BOOST_TEST(rig.status()["replicas"][0]["byzantine"].is_null());
  rig.kill_replica(3);  // so that the next slot needs the honest vote of replica 0
  rig.ask({"book", "reserve", "--voyage", "V", "--class", "S", "--booking", "1"});
  BOOST_TEST(read_file(rig.replica_dir(0) / "pid") == pid);
  expect_one_line(rig.run({"fault", "set", "3", "silent"}), "start --id 3");
}

BOOST_AUTO_TEST_CASE(it_needs_fault_injection) {
  const ClusterRig rig;
  BOOST_TEST(rig.run({"fault", "list"}).out.contains("equivocate"));
  expect_one_line(rig.run({"replica", "--id", "0", "--controlled"}), "fault_injection");
  rig.start();
  expect_one_line(rig.run({"fault", "set", "0", "silent"}), "fault_injection");
  expect_one_line(rig.run({"fault", "clear"}), "fault_injection");
  expect_one_line(rig.run({"links", "--loss", "1"}), "fault_injection");
  expect_rejection(rig, "operator", {"silent"}, "rejected_not_permitted");
}

BOOST_AUTO_TEST_SUITE_END()

BOOST_AUTO_TEST_SUITE(links)

// The group splits two and two. Neither side decides, and both report whom they miss. After healing, they continue.
BOOST_AUTO_TEST_CASE(an_even_split_decides_nothing_until_it_heals) {
  const ClusterRig rig({"--fault-injection"});
  rig.start();
  rig.ask({"book", "--as", "operator", "open", "--voyage", "V", "--class", "S", "--suites", "3"});
  rig.ask({"links", "--loss", "1", "--between", "0,1:2,3"});
  const Json split = rig.status();
  BOOST_TEST(split["replicas"][0]["cut_off"] == Json({2, 3}));
  BOOST_TEST(split["replicas"][3]["cut_off"] == Json({0, 1}));
  const Words reserve = {"book", "reserve", "--voyage", "V", "--class", "S", "--booking", "1", "--timeout", "2"};
  const ProcessResult unknown = rig.run(reserve);
  BOOST_TEST(unknown.exit_code == 3, unknown);
  BOOST_TEST(wait_until([&] { return rig.status()["spare"].is_null(); }));  // all are there, and nothing is decided
  rig.ask({"links"});
  rig.ask({"book", "reserve", "--voyage", "V", "--class", "S", "--booking", "2"});
  BOOST_TEST(rig.status()["replicas"][0]["cut_off"].empty());
}

// The cut-off replica still believes that it is a backup.
BOOST_AUTO_TEST_CASE(an_isolated_replica_does_not_count_as_a_spare) {
  const ClusterRig rig({"--fault-injection"});
  rig.start();
  BOOST_TEST(rig.status()["spare"] == 1);
  rig.ask({"links", "--loss", "100%", "--between", "0,1,2:3"});
  BOOST_TEST(wait_until([&] { return rig.status()["spare"] == 0; }));
  rig.ask({"links"});
  BOOST_TEST(wait_until([&] { return rig.status()["spare"] == 1; }));
}

// Only replica 0 is told of the cut, so its peers keep sending to it.
BOOST_AUTO_TEST_CASE(messages_on_a_cut_link_are_counted) {
  const ClusterRig rig({"--fault-injection"});
  rig.start();
  BOOST_REQUIRE(!breakwater::crypto_init());
  breakwater::ClusterClient client(breakwater::open_cluster(rig.dir().string()), "operator");
  const breakwater::SetLinkFaults faults{{{breakwater::ReplicaId(1), breakwater::kCut}}};
  BOOST_TEST(wait_until([&] {
    client.transport().send(breakwater::ReplicaId(0), breakwater::encode_frame(faults));
    client.transport().poll(std::chrono::milliseconds(50), [](auto, auto) {});
    return rig.status()["replicas"][0]["counters"].contains("rejected_partitioned");
  }));
}

// A delay gives a lower limit, however busy the machine is: a slot needs three trips between replicas.
BOOST_AUTO_TEST_CASE(slow_and_lossy_links_still_decide) {
  const ClusterRig rig({"--fault-injection"});
  rig.start();
  rig.ask({"links", "--delay-ms", "100", "--jitter-ms", "10", "--loss", "5%"});
  BOOST_TEST(rig.status()["replicas"][0]["slowed"] == Json({1, 2, 3}));
  const auto begun = std::chrono::steady_clock::now();
  rig.ask({"book", "--timeout", "120", "--as", "operator", "open", "--voyage", "V", "--class", "S", "--suites", "3"});
  BOOST_TEST((std::chrono::steady_clock::now() - begun >= std::chrono::milliseconds(300)));
  rig.ask({"links", "--between", "0:1"});
  BOOST_TEST(rig.status()["replicas"][0]["slowed"] == Json({2, 3}));
}

BOOST_AUTO_TEST_CASE(invalid_sides_are_refused_in_one_line) {
  const ClusterRig rig({"--fault-injection"});
  for (const char* sides : {"0", "0:", "0:7", "0:0,1", "a:b", "0,1", "0:1:2"}) {
    const ProcessResult refused = rig.run({"links", "--between", sides});
    BOOST_TEST((refused.exit_code == 2 && std::ranges::count(refused.err, '\n') == 1), refused);
  }
}

BOOST_AUTO_TEST_SUITE_END()

}  // namespace contrast_test
