// What `book` prints, and how it uses request numbers, with real processes.
#include <signal.h>

#include <boost/test/unit_test.hpp>
#include <cstdio>

#include "tests/integration/expectations.hpp"

namespace book_test {

namespace {

using namespace breakwater::testing;
namespace fs = std::filesystem;

Json book(const ClusterRig& rig, Words command) {
  command.insert(command.begin(), {"book", "--as", "desk-2"});
  return rig.ask(command);
}

pid_t pid_of(const ClusterRig& rig, int id) { return std::stoi(read_file(rig.replica_dir(id) / "pid")); }

bool catches(pid_t pid, int signal) {
  const std::string status = read_file("/proc/" + std::to_string(pid) + "/status");
  const std::size_t mask = status.find("SigCgt:");
  return mask != std::string::npos && (std::stoull(status.substr(mask + 7), nullptr, 16) >> (signal - 1) & 1) != 0;
}

}  // namespace

BOOST_AUTO_TEST_SUITE(desk)

// An old answer is not shown again, and nobody has to fix the counter.
BOOST_AUTO_TEST_CASE(a_counter_from_a_copy_does_no_harm) {
  const ClusterRig rig;
  rig.start();
  const fs::path counter = rig.dir() / "clients/desk-2/counter";
  const Words reserve = {"reserve", "--voyage", "V", "--class", "A", "--booking", "1"};
  rig.ask({"book", "--as", "operator", "open", "--voyage", "V", "--class", "A", "--suites", "2"});
  book(rig, reserve);
  const std::string copy = read_file(counter);
  const Json cancelled = book(rig, {"cancel", "--booking", "1"});
  write_file(counter, "0\n");
  const Json again = book(rig, reserve);
  BOOST_TEST(again["outcome"] == "accepted", again);
  BOOST_TEST(again["sequence"] > cancelled["sequence"], again);
  // The counter may be behind by a whole window or more.
  write_file(counter, "9000\n");
  BOOST_TEST(book(rig, {"show", "--booking", "1"})["request"] == 9001);
  for (const std::string& old : {copy, std::string("5000\n"), std::string("8999\n")}) {
    write_file(counter, old);
    BOOST_TEST(book(rig, {"show", "--booking", "1"})["request"] > 9001);
  }
}

BOOST_AUTO_TEST_CASE(a_suspended_replica_is_reported_as_suspended) {
  const ClusterRig rig;
  rig.start();
  BOOST_TEST(rig.status()["spare"] == 1);
  const pid_t pid = pid_of(rig, 3);
  ::kill(pid, SIGSTOP);
  const Json status = rig.status();
  const ProcessResult shown = rig.run({"status"});
  ::kill(pid, SIGCONT);
  BOOST_TEST(status["quorum_healthy"] == true, status);
  BOOST_TEST(status["voting"] == 3, status);
  BOOST_TEST(status["spare"] == 0, status);
  BOOST_TEST(status["replicas"][3]["process"] == "suspended", status);
  BOOST_TEST(shown.out.contains("DEGRADED: the group works, and survives no further fault"), shown);
  BOOST_TEST(shown.out.contains("kill -CONT " + std::to_string(pid)), shown);
}

BOOST_AUTO_TEST_CASE(without_a_replica_nothing_is_sent) {
  const ClusterRig rig;
  const Words show = {"book", "show", "--voyage", "V"};
  const ProcessResult result = rig.run(show);
  BOOST_TEST(result.exit_code == 3, result);
  BOOST_TEST(result.out.contains("not sent"), result);
  BOOST_TEST(result.out.contains("breakwater start --detach --dir " + rig.dir().string()), result);
  const Json answer = rig.run({"book", "show", "--voyage", "V", "--json"}).json();
  BOOST_TEST(answer["outcome"] == "unknown", answer);
  BOOST_TEST(answer["sent"] == false, answer);
}

// Nobody decides, and the person gives up.
BOOST_AUTO_TEST_CASE(an_interrupt_says_whether_it_was_sent) {
  const ClusterRig rig;
  rig.start();
  for (const int id : {2, 3}) ::kill(pid_of(rig, id), SIGSTOP);
  Process book = rig.begin({"book", "reserve", "--voyage", "V", "--class", "A", "--booking", "1"});
  BOOST_TEST_REQUIRE(wait_until([&] { return catches(book.pid(), SIGINT); }));
  book.send_signal(SIGINT);
  const ProcessResult result = book.finish();
  for (const int id : {2, 3}) ::kill(pid_of(rig, id), SIGCONT);
  BOOST_TEST(result.exit_code == 3, result);
  BOOST_TEST(result.out.contains("nothing has happened: interrupted"), result);
}

BOOST_AUTO_TEST_CASE(answers_name_the_booking_and_refusals_name_the_fix) {
  const ClusterRig rig;
  rig.start();
  for (const char* voyage : {"V", "W", "X", "Y", "Oslo\\, May"})
    rig.ask({"book", "--as", "operator", "open", "--voyage", voyage, "--class", "A", "--suites", "2"});
  BOOST_TEST(
      rig.run({"book", "--as", "operator", "open", "--voyage", "P,Q", "--class", "A", "--suites", "2"}).exit_code == 2);
  rig.ask({"book", "--as", "operator", "open", "--voyage", "V", "--class", "D", "--suites", "2"});
  const auto expect = [&](Words words, int exit_code, const std::string& text) {
    words.insert(words.begin(), "book");
    const ProcessResult result = rig.run(words);
    BOOST_TEST(result.exit_code == exit_code, result);
    BOOST_TEST(result.out.contains(text), result);
  };
  expect({"reserve", "--voyage", "V", "--class", "C", "--booking", "1"}, 1,
         "refused: unknown_suite: voyage V has the classes A, D");
  expect({"reserve", "--voyage", "Oslo, May", "--class", "A", "--booking", "1"}, 1, "write it as '\\,'");

  const std::string id = "9007199254740993";  // a double cannot hold it
  const Words hold = {"hold", "--voyage", "W,V,X,Y,Oslo\\, May", "--class", "A", "--booking", id, "--ttl", "600"};
  Json held = book(rig, hold)["result"];
  const Json expiry = held["hold_expires_us"];
  held.erase("hold_expires_us");
  const Json expected = {{"booking", id},    {"voyage", "W"}, {"voyages", {"W", "V", "X", "Y", "Oslo, May"}},
                         {"suite", "A-1"},   {"class", "A"},  {"state", "held"},
                         {"owner", "desk-2"}};
  BOOST_TEST(held == expected);
  expect(hold, 1, "booking_exists: the id belongs to a different booking, or to another client");
  Words again = hold;
  again.insert(again.begin(), {"--as", "desk-2"});
  expect(again, 1, "booking_exists: it is already exactly that: booking " + id);
  again.insert(again.begin(), {"book", "--json"});
  const Json repeated = rig.run(again).json();
  BOOST_TEST((repeated["result"].is_null() && repeated["existing"]["suite"] == "A-1"), repeated);

  BOOST_TEST(book(rig, {"prolong", "--booking", id, "--ttl", "900"})["result"]["hold_expires_us"] > expiry);
  expect({"--as", "desk-2", "prolong", "--booking", id, "--ttl", "60"}, 1,
         "hold_is_longer: the hold already lasts longer");
  book(rig, {"confirm", "--booking", id});
  expect({"--as", "desk-2", "prolong", "--booking", id, "--ttl", "60"}, 1, "not_held: only a hold can be prolonged");
  expect({"show", "--booking", id}, 0,
         "voyages W,...,\"Oslo, May\" (5), suite A-1, confirmed, owner desk-2\n    W V X Y \"Oslo, May\"\n");
  BOOST_TEST(book(rig, {"cancel", "--booking", id, "--tombstone"})["result"]["state"] == "free");
  BOOST_TEST(book(rig, hold)["outcome"] == "accepted");
}

BOOST_AUTO_TEST_CASE(a_group_on_ipv6) {
  if (!read_file("/proc/net/if_inet6").contains("00000000000000000000000000000001")) {
    std::puts("skipped: IPv6, because this machine has no address ::1");
    return;
  }
  const ClusterRig rig({"--hosts", "::1"});
  rig.start();
  rig.ask({"book", "--as", "operator", "open", "--voyage", "V", "--class", "A", "--suites", "2"});
  expect_agreement(rig);
}

// The address is reserved for documentation, so no machine has it.
BOOST_AUTO_TEST_CASE(a_cluster_of_other_machines_is_not_started_here) {
  const ClusterRig rig({"--hosts", "192.0.2.7"});
  const ProcessResult refused = rig.run({"start", "--detach"});
  BOOST_TEST(refused.exit_code == 2, refused);
  BOOST_TEST(refused.err.contains("192.0.2.7"), refused);
  BOOST_TEST(refused.err.contains("breakwater replica --id N"), refused);
  BOOST_TEST(rig.processes().empty());
}

BOOST_AUTO_TEST_SUITE_END()

}  // namespace book_test
