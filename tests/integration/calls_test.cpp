// The calls of the C++ client with a running group, and what the log and receipts say about them.
#include <signal.h>

#include <boost/test/data/monomorphic.hpp>
#include <boost/test/data/test_case.hpp>
#include <boost/test/unit_test.hpp>

#include "breakwater/client.hpp"
#include "breakwater/verify.hpp"
#include "tests/integration/expectations.hpp"

namespace calls_test {

namespace {

using namespace breakwater;
using namespace breakwater::testing;
using namespace std::chrono_literals;
using Status = Client::Status;

constexpr const char* kEngines[] = {"pbft", "raft"};

booking::Command reserve(const std::string& id) { return booking::Reserve{{{"V"}, std::nullopt, "C"}, id}; }

bool is_booked(Client& client, const std::string& id) {
  return client.execute(booking::Show{{}, {}, id}).result().value().accepted;
}

// The results that replica 0 has logged for the commands with this key.
std::vector<Json> logged(const ClusterRig& rig, const std::string& key) {
  std::vector<Json> results;
  const Json log = rig.ask({"log", "--replica", "0"});
  for (const Json& slot : log["slots"]) {
    BOOST_TEST_REQUIRE(slot["commands"].size() == slot["results"].size());
    for (std::size_t i = 0; i < slot["commands"].size(); ++i) {
      const Json& command = slot["commands"][i];
      BOOST_TEST(command["command"]["kind"] != "malformed");
      if (command.contains("call") && command["call"]["key"] == key) results.push_back(slot["results"][i]);
    }
  }
  return results;
}

void expect_receipt(const ClusterRig& rig, const Client::Answer& first, const Client::Answer& answer) {
  const auto proved = verify_receipt(answer.receipt, rig.cluster_file());
  BOOST_TEST_REQUIRE(proved.has_value());
  BOOST_TEST((proved->commands == std::vector<Bytes>{booking::encode(reserve("a"))}));
  BOOST_TEST((proved->results == first.results));
  BOOST_TEST(proved->slot.value == first.slot.value);
  BOOST_TEST(proved->details.at(0).is_repeat == answer.is_repeat);
  BOOST_TEST(proved->details.at(0).idempotency_key == first.call.idempotency_key);
  BOOST_TEST(proved->details.at(0).owner == "desk-2");

  write_file(rig.scratch_path("receipt"), std::string(as_text(answer.receipt)));
  const ProcessResult shown =
      run_process({BREAKWATER_PROGRAM, "receipt", "verify", rig.scratch_path("receipt").string(), "--roster",
                   rig.cluster_file().string()});
  BOOST_TEST(shown.out.contains("owner desk-2"), shown);
  BOOST_TEST(shown.out.contains("call: key " + first.call.idempotency_key), shown);
  BOOST_TEST(shown.out.contains(" executed request ") == !answer.is_repeat, shown);
  BOOST_TEST(shown.out.contains("accepted in slot " + std::to_string(first.slot.value)) == answer.is_repeat, shown);
}

void a_repeat_gets_the_first_outcome(const ClusterRig& rig, Client& client, bool has_receipts) {
  const Client::Answer first = client.execute(reserve("a"));
  const Client::Answer sold_out = client.execute(reserve("b"));
  BOOST_TEST((first.result().value().accepted && !first.is_repeat));
  BOOST_TEST((sold_out.result().value().reason == booking::Reason::sold_out));
  BOOST_TEST(client.execute(booking::Cancel{"a"}).result().value().accepted);

  const Client::Answer again = client.execute(reserve("a"), first.call);
  BOOST_TEST((again.status == Status::executed && again.is_repeat));
  BOOST_TEST((again.slot == first.slot && again.results == first.results));
  BOOST_TEST((client.execute(reserve("b"), sold_out.call).results == sold_out.results));
  const Client::Answer other = client.execute(reserve("c"), first.call);
  BOOST_TEST((other.status == Status::not_sent && other.error == ErrorCode::idempotency_key_reused));
  for (const char* id : {"a", "b", "c"}) BOOST_TEST(!is_booked(client, id), id);

  std::vector<Json> results;
  BOOST_TEST_REQUIRE(wait_until([&] { return (results = logged(rig, first.call.idempotency_key)).size() >= 3; }));
  BOOST_TEST(!results.front().contains("repeated"));
  BOOST_TEST(
      std::ranges::any_of(results, [&](const Json& r) { return r.value("first_sequence", 0u) == first.slot.value; }));
  BOOST_TEST(results.back()["reason"] == "idempotency_key_reused");
  if (!has_receipts) return;
  expect_receipt(rig, first, first);
  expect_receipt(rig, first, again);
}

void a_passed_deadline_is_final(Client& client) {
  const auto now = std::chrono::system_clock::now();
  for (const auto deadline : {now - 1min, now + 1min}) {
    const Client::Answer answer = client.execute(reserve("d"), Call{"too-late", deadline});
    BOOST_TEST((answer.status == Status::not_sent && answer.error == ErrorCode::deadline_passed));
  }
  BOOST_TEST(!is_booked(client, "d"));
}

void an_attempt_in_paused_replicas_does_not_execute_later(const ClusterRig& rig, Client& client) {
  const auto signal_all = [&](int signal) {
    for (int id = 0; id < rig.replicas(); ++id) ::kill(std::stoi(read_file(rig.replica_dir(id) / "pid")), signal);
  };
  signal_all(SIGSTOP);
  const Client::Answer given_up = client.execute(reserve("e"), 500ms);
  wait_until([&] { return std::chrono::system_clock::now() > given_up.call.deadline; });
  signal_all(SIGCONT);
  BOOST_TEST_REQUIRE((given_up.status == Status::unknown));

  std::vector<Json> results;
  BOOST_TEST_REQUIRE(wait_until([&] { return !(results = logged(rig, given_up.call.idempotency_key)).empty(); }));
  BOOST_TEST((results[0]["outcome"] == "not_run" && results[0]["reason"] == "deadline_passed"), results[0]);
  BOOST_TEST(!is_booked(client, "e"));
  BOOST_TEST((client.execute(reserve("e"), given_up.call).error == ErrorCode::deadline_passed));
}

}  // namespace

void a_long_list_comes_whole_unless_it_has_a_receipt(const ClusterRig& rig, bool has_receipts) {
  rig.ask({"book", "--as", "operator", "open", "--voyage", "W", "--class", "C", "--suites", "2500"});
  const Json suites = rig.ask({"book", "show", "--voyage", "W"})["result"]["suites"];
  BOOST_TEST((suites.size() == 2500u && suites.back()["suite"] == "C-2500"));
  const Client::Answer answer = Client({.dir = rig.dir(), .client = "desk-3"}).execute(booking::Show{"W", {}, {}});
  BOOST_TEST(std::get<booking::VoyageView>(answer.result().value().view).suites.size() == 2500u);
  if (!has_receipts) return;
  const std::string file = rig.scratch_path("page").string();
  const ProcessResult page = rig.run({"book", "--receipt", file, "show", "--voyage", "W", "--after", "C-7"});
  BOOST_TEST(page.out.contains("add --after C-1007"), page);
}

BOOST_AUTO_TEST_SUITE(calls)

BOOST_DATA_TEST_CASE(a_call_takes_effect_once_and_never_after_its_deadline, boost::unit_test::data::make(kEngines),
                     engine) {
  const ClusterRig rig({"--engine", engine});
  rig.start();
  rig.ask({"book", "--as", "operator", "open", "--voyage", "V", "--class", "C", "--suites", "1"});
  const bool has_receipts = std::string_view(engine) == "pbft";
  Client client({.dir = rig.dir(), .client = "desk-2", .wants_receipts = has_receipts});
  a_repeat_gets_the_first_outcome(rig, client, has_receipts);
  a_passed_deadline_is_final(client);
  a_long_list_comes_whole_unless_it_has_a_receipt(rig, has_receipts);
  an_attempt_in_paused_replicas_does_not_execute_later(rig, client);
}

BOOST_AUTO_TEST_SUITE_END()

}  // namespace calls_test
