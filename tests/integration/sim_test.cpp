// The simulator's command line. Its findings are tested in tests/sim/.
#include <boost/test/unit_test.hpp>

#include "tests/integration/cluster_rig.hpp"

namespace sim_test {

namespace {

using namespace breakwater::testing;

ProcessResult sim(Words words) {
  words.insert(words.begin(), {BREAKWATER_PROGRAM, "sim"});
  return Process(words).finish();
}

BOOST_AUTO_TEST_SUITE(simulator)

BOOST_AUTO_TEST_CASE(the_json_report_has_its_documented_fields) {
  const ProcessResult finished = sim({"--seeds", "1..3", "--commands", "20", "--json"});
  BOOST_TEST(finished.exit_code == 0, finished);
  const Json output = finished.json();
  BOOST_TEST(output["engine"] == "pbft");
  BOOST_TEST(output["seeds"] == 3);
  BOOST_TEST(output["violations"].empty());
  for (const char* key : {"replicas", "faults", "commands", "simulated_seconds", "seconds"}) {
    BOOST_TEST(output.contains(key), key);
  }
}

BOOST_AUTO_TEST_CASE(a_violation_by_too_many_liars_is_reported_as_expected) {
  const ProcessResult text = sim({"--profile", "colluders", "--seed", "2"});
  BOOST_TEST((text.exit_code == 0 && text.out.contains("agreement was violated, as expected")), text);
  const Json many = sim({"--profile", "colluders", "--seeds", "1..2", "--json"}).json();
  BOOST_TEST((many["violations"].empty() && many["expected_violations"].size() == 1), many);
}

BOOST_AUTO_TEST_CASE(the_costly_liar_works_alone_and_under_pbft) {
  BOOST_TEST(sim({"--profile", "costly", "--engine", "raft", "--seed", "1"}).exit_code == 2);
  BOOST_TEST(sim({"--profile", "costly", "--byzantine", "1=silent", "--seed", "1"}).exit_code == 2);
}

BOOST_AUTO_TEST_CASE(one_seed_leaves_the_same_events_each_time) {
  const TemporaryDirectory place;
  const std::string file = (place.path() / "run.txt").string();
  const ProcessResult finished = sim({"--seed", "3", "--commands", "20", "--trace", file});
  BOOST_TEST((finished.exit_code == 0 && finished.out.contains("gateway --play " + file)), finished);
  const std::string trace = read_file(file);
  for (const char* part : {R"("type":"sent")", R"("type":"voted")", R"("type":"booked")", R"("verdict":"safe")"})
    BOOST_TEST(trace.contains(part), part);
  sim({"--seed", "3", "--commands", "20", "--trace", file});
  BOOST_TEST((read_file(file) == trace));
}

BOOST_AUTO_TEST_CASE(a_trace_that_cannot_be_written_is_a_line) {
  const ProcessResult finished = sim({"--seed", "3", "--trace", "/nonexistent/run.txt"});
  BOOST_TEST(finished.exit_code == 2, finished);
  BOOST_TEST(finished.err.find("--trace: /nonexistent/run.txt cannot be written") != std::string::npos, finished);
  BOOST_TEST(std::ranges::count(finished.err, '\n') == 1, finished);
}

BOOST_AUTO_TEST_SUITE_END()

}  // namespace

}  // namespace sim_test
