// `bench` and `load` must measure real groups, report in the contract's format, and leave nothing behind. These tests
// check that the figures exist, not how good they are.
#include <signal.h>

#include <algorithm>
#include <boost/test/unit_test.hpp>

#include "sdk/client/cluster_client.hpp"
#include "tests/integration/cluster_rig.hpp"
#include "tests/integration/expectations.hpp"

namespace bench_test {

namespace {

using namespace breakwater::testing;
namespace fs = std::filesystem;

// Uses short windows.
Words bench(const TemporaryDirectory& place, Words words) {
  words.insert(words.begin(), {"/usr/bin/env", "TMPDIR=" + place.path().string(), BREAKWATER_PROGRAM, "bench"});
  words.insert(words.end(), {"--windows", "2", "--window-ms", "200", "--warm-up-ms", "100"});
  return words;
}

bool is_positive(const Json& figure) { return figure.is_number() && figure.get<double>() > 0; }

void expect_shape(const Json& bench_case) {
  for (const char* figure : {"throughput_per_s", "cpu_us_per_command"}) {
    BOOST_TEST(is_positive(bench_case[figure]), figure << " in " << bench_case.dump());
  }
  for (const char* percentile : {"p50", "p95", "p99", "max"}) {
    BOOST_TEST(is_positive(bench_case["latency_us"][percentile]), percentile << " in " << bench_case.dump());
  }
  const bool is_signed = bench_case["signed_requests"] == true || bench_case["signed_votes"] == true;
  BOOST_TEST(is_positive(bench_case["signature_floor_us_per_command"]) == is_signed, bench_case.dump());
  BOOST_TEST(is_positive(bench_case["latency_floor_us"]) == (is_signed || bench_case["durable"] == true),
             bench_case.dump());
  BOOST_TEST((bench_case["valid"].is_boolean() && bench_case["valid"] == bench_case["invalid_reason"].is_null()),
             bench_case.dump());
  BOOST_TEST(bench_case["insecure"] == (bench_case["engine"] == "pbft" && bench_case["signed_requests"] == false));
  BOOST_TEST(bench_case["windows"].size() == 2u);
  for (const Json& window : bench_case["windows"])  // a command that fails would be refused
    BOOST_TEST(!window["invalid_reason"].dump().contains("refused"), bench_case.dump());
}

BOOST_AUTO_TEST_SUITE(cost_suite)

BOOST_AUTO_TEST_CASE(the_headline) {
  const TemporaryDirectory place;
  const fs::path page = place.path() / "report.html";
  const ProcessResult finished = run_process(
      {"/usr/bin/env", "TMPDIR=" + place.path().string(), "BREAKWATER_DIR=/nowhere", BREAKWATER_PROGRAM, "bench",
       "--windows", "2", "--window-ms", "90", "--warm-up-ms", "0", "--json", "--report", page.string()});
  BOOST_TEST_REQUIRE(finished.exit_code == 0, finished);
  const Json output = finished.json();
  for (const char* text : {"version", "commit", "date"}) BOOST_TEST(output[text].is_string(), text);
  for (const char* figure : {"cores", "ed25519_verify_us", "ed25519_sign_us", "commit_us", "commit_us_all_writing"}) {
    BOOST_TEST(is_positive(output["machine"][figure]), figure << " in " << output["machine"].dump());
  }
  const Json& headline = output["headline"];
  const double ratio = headline["ratio"];
  BOOST_TEST(headline["pairs"].get<int>() + headline["rounds_left_out"].get<int>() == 2);
  BOOST_TEST((headline["ratio_low"] <= ratio && headline["ratio_high"] >= ratio), headline.dump());
  BOOST_TEST(headline["raft_per_s"].get<double>() / headline["pbft_per_s"].get<double>() == ratio,
             boost::test_tools::tolerance(0.05));
  BOOST_TEST((output["costs"].size() == 4u && output["curve"].size() == 8u && output["cases"].size() == 14u));
  for (const Json& bench_case : output["cases"]) expect_shape(bench_case);
  const Json& last = output["cases"].back();
  for (const Json& same : {last["throughput_per_s"], output["curve"].back()["throughput_per_s"]["value"]})
    BOOST_TEST(std::abs(same.get<double>() - headline["pbft_per_s"].get<double>()) < 0.01);
  BOOST_TEST(read_file(page).contains("bench --only unbundled"));
  const Json is = {last["name"],         last["engine"],  last["n"],      last["f"],           last["signed_requests"],
                   last["signed_votes"], last["durable"], last["bundle"], last["outstanding"], last["payload_bytes"]};
  BOOST_TEST(is == Json({"pbft-4 durable b1 o256 16B", "pbft", 4, 1, true, true, true, 1, 256, 16}), is.dump());
  BOOST_TEST(read_file(page).ends_with("</html>\n"));
  fs::remove(page);
  BOOST_TEST(fs::is_empty(place.path()));
  BOOST_TEST(place.processes().empty());
}

// What the headline leaves out: Raft with signed requests, stores in memory, bundles and large commands.
BOOST_AUTO_TEST_CASE(the_other_kinds_of_case_answer) {
  const TemporaryDirectory place;
  const ProcessResult finished = run_process(bench(place, {"--only", "signed memory b16 o64 1024B", "--json"}));
  BOOST_TEST(finished.exit_code == 0, finished);
  const Json output = finished.json();
  BOOST_TEST(output["headline"].is_null());
  BOOST_TEST_REQUIRE(output["cases"].size() == 2u);
  for (const Json& bench_case : output["cases"]) expect_shape(bench_case);
  BOOST_TEST(fs::is_empty(place.path()));
}

// One group serves all checks, because it takes time to start.
BOOST_AUTO_TEST_CASE(a_running_group) {
  const ClusterRig rig;
  rig.set("idempotency_table_bytes", "65536");  // the load would fill it, if it used keys
  const ProcessResult stopped = rig.run({"load"});
  BOOST_TEST((stopped.exit_code == 3 && stopped.err.contains("no replica runs")), stopped);
  rig.start();
  rig.ask({"book", "--as", "operator", "open", "--voyage", "V1", "--class", "C", "--suites", "3"});
  rig.ask({"book", "reserve", "--voyage", "V1", "--class", "C", "--booking", "1"});
  const auto expect_closed = [&](const Json& output) {
    const std::string left = output["left_behind"];
    const std::size_t end = left.find("-V1") + 3, begin = left.rfind(' ', end - 1) + 1;
    const ProcessResult shown = rig.run({"book", "show", "--voyage", left.substr(begin, end - begin), "--json"});
    BOOST_TEST(shown.json()["reason"] == "voyage_closed", left);
  };

  const Json measured =
      rig.ask({"bench", "--outstanding", "1,8", "--windows", "2", "--window-ms", "50", "--warm-up-ms", "0"});
  BOOST_TEST_REQUIRE((measured["cases"].size() == 2u && measured["curve"].size() == 2u), measured.dump());
  BOOST_TEST((measured["cases"][1]["engine"] == "pbft" && is_positive(measured["cases"][1]["throughput_per_s"])));
  expect_closed(measured);
  const Json open_loop =
      rig.ask({"bench", "--open-loop", "100", "--windows", "1", "--window-ms", "50", "--warm-up-ms", "0"});
  BOOST_TEST(open_loop["cases"].at(0)["open_loop_per_s"] == 100);

  const Json loaded = rig.ask({"load", "--rate", "1000", "--seconds", "0.3"});
  BOOST_TEST((is_positive(loaded["accepted"]) && loaded["accepted"] == loaded["commands"]), loaded.dump());
  BOOST_TEST(loaded["commands"] <= 310);
  expect_closed(loaded);
  BOOST_TEST(rig.ask({"book", "show", "--booking", "1"})["result"]["suite"] == "C-1");

  const auto executed = [&] { return highest_executed(rig.status()); };
  const auto before_load = executed();
  Process endless = rig.begin({"load", "--json"});
  BOOST_TEST_REQUIRE(wait_until([&] { return executed() > before_load + 10; }));
  endless.send_signal(SIGINT);
  BOOST_TEST(is_positive(endless.finish().json()["accepted"]));

  // A request leaves in the first pump() after submit(), and not only after that call's wait.
  using namespace breakwater;
  BOOST_TEST_REQUIRE(!start_crypto().has_value());
  ClusterClient desk(open_cluster(rig.dir()), "desk-2");
  const auto submit = [&](const booking::Command& command) {
    desk.submit({booking::encode(command)}, std::chrono::minutes(1), [](const Outcome&) {});
  };
  submit(booking::ShowEpoch{});
  while (desk.outstanding() > 0 || desk.transport().open_links() < 4) pump({&desk});
  submit(booking::Reserve{{{"V1"}, "C-2"}, "2"});
  pump({&desk});
  BOOST_TEST(wait_until([&] { return rig.run({"book", "show", "--booking", "2"}).exit_code == 0; }));
}

// The attack tests check only effects that are certain. With such short windows, a term lasts half a second.
Json attacked_by(const char* name, const TemporaryDirectory& place) {
  const fs::path page = place.path() / "report.html";
  const ProcessResult finished = run_process(
      bench(place, {"--attack", "--only", name, "--outstanding", "16", "--json", "--report", page.string()}));
  const Json output = finished.json();
  BOOST_TEST(output["cases"] == Json::array());
  BOOST_TEST_REQUIRE(output["attacks"].size() == 1u);
  BOOST_TEST(read_file(page).contains("Throughput under attack"));
  fs::remove(page);
  BOOST_TEST(fs::is_empty(place.path()));
  BOOST_TEST(place.processes().empty());
  Json attack = output["attacks"][0];
  BOOST_TEST((attack["name"] == name && attack["group"] == "pbft-4 durable b1 o16 16B"), attack.dump());
  BOOST_TEST_REQUIRE(attack["failure"].is_null(), attack.dump());
  for (const char* figure : {"throughput_per_s", "p99_us", "replica_cpus"}) {
    BOOST_TEST(is_positive(attack["fault_free"][figure]), figure << " in " << attack.dump());
  }
  BOOST_TEST(attack["holds"] == attack["broken_promises"].empty(), attack.dump());
  BOOST_TEST(finished.exit_code == (attack["holds"] == true ? 0 : 1), finished);
  BOOST_TEST((is_positive(attack["required_share"]) && is_positive(attack["bound_us"])), attack.dump());
  BOOST_TEST(!attack["timeline"]["commands"].empty());
  return attack;
}

BOOST_AUTO_TEST_CASE(an_attack_by_the_primary) {
  const TemporaryDirectory place;
  const Json attack = attacked_by("silent", place);
  BOOST_TEST(attack["attacker"] == "primary");
  BOOST_TEST((attack["strategy"] == "silent" && attack["flood"].is_null()), attack.dump());
  BOOST_TEST((attack["primary_term_ms"] == 500 && attack["views"] >= 4), attack.dump());
  BOOST_TEST(attack["attacker_accused"] == false, "silence is not evidence");
}

BOOST_AUTO_TEST_CASE(an_attack_by_a_client) {
  const TemporaryDirectory place;
  const Json attack = attacked_by("flood-bad", place);
  BOOST_TEST(attack["attacker"] == "client");
  BOOST_TEST((attack["strategy"].is_null() && attack["attacker_accused"].is_null()), attack.dump());
  BOOST_TEST(is_positive(attack["flood"]["requests_per_s"]), attack.dump());
  BOOST_TEST(is_positive(attack["attacker_cpus"]), attack.dump());
}

BOOST_AUTO_TEST_CASE(an_attack_by_an_impersonated_backup) {
  const TemporaryDirectory place;
  const Json attack = attacked_by("far-behind", place);
  BOOST_TEST(attack["attacker"] == "backup");
  BOOST_TEST(is_positive(attack["flood"]["requests_per_s"]), attack.dump());
}

BOOST_AUTO_TEST_CASE(an_interrupted_attack_leaves_nothing) {
  const TemporaryDirectory place;
  Process running(bench(place, {"--attack", "--only", "flood-good"}));
  const auto is_attacked = [&] {
    return std::ranges::any_of(fs::directory_iterator(place.path()), [](const fs::directory_entry& bench) {
      return fs::exists(bench.path() / "flood-good" / "attacked" / "attacker.log");
    });
  };
  BOOST_TEST_REQUIRE(wait_until(is_attacked));
  running.send_signal(SIGINT);
  const ProcessResult finished = running.finish();
  BOOST_TEST((finished.exit_code == 3 && finished.err.contains("interrupted")), finished);
  BOOST_TEST(place.processes().empty());
  BOOST_TEST(fs::is_empty(place.path()));
}

BOOST_AUTO_TEST_CASE(an_interruption_leaves_nothing) {
  const std::tuple<Words, int, std::size_t> interruptions[] = {
      {{}, SIGINT, 0}, {{}, SIGTERM, 2}, {{"--suite"}, SIGINT, 2}};
  for (const auto& [words, number, replicas] : interruptions) {
    const TemporaryDirectory place;
    Process running(bench(place, words));
    // The bench creates its directory once it handles signals. Its replicas name that directory.
    const std::size_t wanted = replicas;
    BOOST_TEST_REQUIRE(wait_until([&] { return !fs::is_empty(place.path()) && place.processes().size() >= wanted; }));
    running.send_signal(number);
    const ProcessResult finished = running.finish();
    BOOST_TEST(finished.exit_code == 3, finished);
    BOOST_TEST(finished.err.contains("interrupted"), finished);
    BOOST_TEST(place.processes().empty());
    BOOST_TEST(fs::is_empty(place.path()));
  }
}

BOOST_AUTO_TEST_CASE(a_mistake_gets_a_line) {
  const TemporaryDirectory place;
  const std::pair<Words, std::string> mistakes[] = {
      {{"--only", "paxos"}, "paxos"},
      {{"--replicas", "2"}, "--replicas 2"},
      {{"--engine", "paxos"}, "--engine"},
      {{"--bundle", "64", "--outstanding", "16"}, "--outstanding"},
      {{"--payload", "14"}, "--payload"},
      {{"--payload", "3000", "--bundle", "128", "--outstanding", "256"}, "--payload"},
      {{"--full", "--engine", "raft"}, "--full"},
      {{"--open-loop", "0"}, "--open-loop"},
      {{"--attack", "--full"}, "--attack"},
      {{"--attack", "--engine", "raft"}, "--engine raft"},
      {{"--attack", "--only", "politeness"}, "politeness"},
      {{"--attack", "--outstanding", "16,64"}, "--outstanding"},
      {{"--attack", "--outstanding", "4", "--bundle", "16"}, "--outstanding"},
      {{"--attack", "--replicas", "3"}, "--replicas 3"},
      {{"--attack", "--suite"}, "--suite"},
      {{"--open-loop", "100", "--outstanding", "4"}, "--outstanding"},
      {{"--dir", "/nowhere"}, "/nowhere"},
      {{"--dir", "/nowhere", "--engine", "raft"}, "--engine"},
      {{"--dir", "/nowhere", "--suite"}, "--suite"},
      {{"--report", "/nowhere/report.html"}, "/nowhere/report.html"},
  };
  for (const auto& [words, named] : mistakes) {
    const ProcessResult refused = run_process(bench(place, words));
    BOOST_TEST((refused.exit_code == 2 && refused.out.empty()), refused);
    BOOST_TEST(refused.err.contains(named), refused);
    BOOST_TEST(std::ranges::count(refused.err, '\n') == 1, refused);
  }
  BOOST_TEST(fs::is_empty(place.path()));
}

BOOST_AUTO_TEST_SUITE_END()

BOOST_AUTO_TEST_SUITE(insecure_cluster)

// Normally only `bench` makes such a cluster; here it is made by hand. Nobody may mistake it for one that gives proofs.
BOOST_AUTO_TEST_CASE(is_labelled_insecure_and_gives_no_proofs) {
  const ClusterRig rig;
  const std::string text = read_file(rig.cluster_file());
  write_file(rig.cluster_file(),
             text + "\n[bench]\ninsecure_unsigned_votes = true\ninsecure_unsigned_requests = true\n");
  rig.start();
  rig.ask({"book", "--as", "operator", "open", "--voyage", "V", "--class", "S", "--suites", "3"});
  rig.ask({"book", "reserve", "--voyage", "V", "--class", "S", "--booking", "1"});

  BOOST_TEST(rig.status()["insecure"].get<std::string>().contains("replicas sign nothing"));
  BOOST_TEST(rig.run({"status"}).out.contains("INSECURE, for measurement only"));
  BOOST_TEST(read_file(rig.replica_dir(0) / "log").contains("INSECURE, for measurement only"));
  const std::string file = rig.scratch_path("receipt").string();
  for (const Words& words : {Words{"audit"}, Words{"book", "--receipt", file, "reserve", "--voyage", "V", "--class",
                                                   "S", "--booking", "2"}}) {
    const ProcessResult refused = rig.run(words);
    BOOST_TEST((refused.exit_code == 2 && refused.err.contains("INSECURE")), refused);
  }
  BOOST_TEST(!fs::exists(file));
}

// Even in the bench, a replica that forgot everything must not vote again.
BOOST_AUTO_TEST_CASE(in_memory_leaves_no_store) {
  const ClusterRig rig;
  const std::string text = read_file(rig.cluster_file());
  write_file(rig.cluster_file(), text + "\n[bench]\nin_memory = true\n");
  rig.start();
  rig.ask({"book", "--as", "operator", "open", "--voyage", "V", "--class", "S", "--suites", "3"});
  BOOST_TEST(rig.run({"log", "--replica", "0"}).exit_code == 2);
  BOOST_TEST(rig.status()["insecure"].get<std::string>().contains("stores end with their processes"));
  rig.kill_replica(2);
  const ProcessResult again = rig.run({"replica", "--id", "2"});
  BOOST_TEST((again.exit_code == 2 && again.err.contains("must not vote again")), again);
}

BOOST_AUTO_TEST_SUITE_END()

}  // namespace

}  // namespace bench_test
