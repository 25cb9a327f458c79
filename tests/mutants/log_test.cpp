// Directed scenarios for mutants of the log, of clients and of sessions.
#include <boost/test/unit_test.hpp>

#include "booking/results.hpp"
#include "replica/replica.hpp"
#include "tests/mutants/fixture.hpp"
#include "tests/support/assertions.hpp"

namespace breakwater::testing::log_test {

BOOST_AUTO_TEST_SUITE(directed)

// A lying primary proposes and votes far beyond the window.
BOOST_AUTO_TEST_CASE(no_high_watermark) {
  ClusterOptions options;
  options.byzantine[0] = Fixture::kScripted;
  options.checks_all_invariants = false;  // as in the real program
  Fixture fixture(options);
  const BatchPtr batch = fixture.batch(1, 8841);
  const SignedStatement proposal = fixture.sign(StatementKind::pre_prepare, 0, 0, 1000, batch->digest);
  fixture.send_as(0, {1, 2, 3}, std::make_shared<PrePrepare>(proposal, batch));
  for (std::uint64_t n = 1000; n <= 1000 + options.log_window; ++n) {
    fixture.send_as(0, {1, 2, 3},
                    std::make_shared<Commit>(fixture.sign(StatementKind::commit, 0, 0, n, batch->digest)));
  }
  fixture.cluster.run_for(100);
  for (const ResourceUsage& held : fixture.cluster.host(1).replica().status(Detail::full).held) {
    if (held.count > held.bound) BOOST_ERROR("violated: bounded memory: " << held.count << " " << held.what);
  }
  fixture.open_voyage();
  fixture.check_safe_and_live();
}

// After a restart from a checkpoint, a request arrives again that was executed before that checkpoint.
BOOST_AUTO_TEST_CASE(sessions_outside_digest) {
  Fixture fixture({});
  const std::size_t first = fixture.reserve(1, 8841);  // it is refused now, and would take a suite later
  fixture.settles();
  fixture.open_voyage();
  fixture.settles();
  for (std::uint64_t i = 0; i < 8; ++i) {
    fixture.reserve(2, 100 + i);
    fixture.settles();
  }
  for (std::uint32_t id = 0; id < 4; ++id) fixture.cluster.host(id).crash();
  for (std::uint32_t id = 0; id < 4; ++id) fixture.cluster.host(id).restart();
  fixture.reserve(2, 199);
  fixture.settles();
  for (std::uint32_t id = 0; id < 4; ++id) {
    fixture.cluster.clients().send_request(fixture.cluster.clients().submission(first).request, ReplicaId(id));
  }
  for (std::uint64_t i = 0; i < 8; ++i) {
    fixture.reserve(2, 200 + i);
    fixture.settles();
  }
  fixture.check_safe_and_live();
}

// A lying primary gives replica 1 a proposal, and another one after its restart.
static void propose_before_and_after_a_restart(bool loses_transaction) {
  ClusterOptions options;
  options.byzantine[0] = Fixture::kScripted;
  Fixture fixture(options);
  const auto propose = [&](std::uint64_t booking) {
    const BatchPtr batch = fixture.batch(1, booking);
    fixture.send_as(
        0, {1}, std::make_shared<PrePrepare>(fixture.sign(StatementKind::pre_prepare, 0, 0, 1, batch->digest), batch));
    fixture.cluster.run_for(20);
  };
  fixture.set_filter([](ReplicaId from, ReplicaId, const Message&) { return from.value == 0; });
  fixture.cluster.run_for(50);
  if (loses_transaction) fixture.cluster.host(1).condition().fail_commit(0);
  propose(1);
  BOOST_REQUIRE(fixture.cluster.host(1).is_up() != loses_transaction);
  if (!loses_transaction) fixture.cluster.host(1).crash();
  fixture.cluster.host(1).restart();
  fixture.cluster.run_for(20);
  propose(2);
  fixture.check_safe_and_live();
}
BOOST_AUTO_TEST_CASE(send_before_sync) { propose_before_and_after_a_restart(true); }
BOOST_AUTO_TEST_CASE(forget_votes) { propose_before_and_after_a_restart(false); }

// A liar answers first.
BOOST_AUTO_TEST_CASE(f_replies) {
  ClusterOptions options;
  options.byzantine[0] = "lie-to-clients";
  Fixture fixture(options);
  fixture.open_voyage();
  fixture.settles();
  for (std::uint64_t i = 0; i < 16; ++i) {
    fixture.reserve(1, 100 + i);
    fixture.settles();
  }
  fixture.check_safe_and_live();
}

// A client repeats an executed request after its effect was undone.
BOOST_AUTO_TEST_CASE(re_execute) {
  Fixture fixture({});
  fixture.open_voyage();
  fixture.settles();
  const std::size_t first = fixture.reserve(1, 8841);
  fixture.settles();
  fixture.cluster.clients().submit(1, booking::Cancel{"8841"});
  fixture.settles();
  fixture.cluster.clients().send_request(fixture.cluster.clients().submission(first).request, ReplicaId(0));
  fixture.cluster.run_for(500);
  fixture.cluster.clients().submit(2, booking::Show{{}, {}, "8841"});
  fixture.check_safe_and_live();
}

// So many sessions begin that the group evicts the first. The replicas restart, and its request comes again.
BOOST_AUTO_TEST_CASE(evicted_session_forgotten) {
  Fixture fixture({});
  fixture.open_voyage();
  fixture.settles();
  const auto send = [&](std::uint16_t session, const booking::Command& command) {
    const std::uint64_t number = number_in(SessionId(session), session).value;
    const RequestPtr request = fixture.cluster.clients().make_signed_request(1, number, command);
    fixture.cluster.clients().send_request(request, ReplicaId(0));
    fixture.cluster.run_for(100);
    return request;
  };
  const RequestPtr first = send(1, booking::Reserve{{{"V"}, {}, "A"}, "8841"});
  for (std::uint16_t session = 2; session < 2 * kMaxSessions; ++session) send(session, booking::Cancel{"8841"});
  for (std::uint32_t id = 0; id < 4; ++id) fixture.cluster.host(id).crash();
  for (std::uint32_t id = 0; id < 4; ++id) fixture.cluster.host(id).restart();
  fixture.cluster.run_for(1000);
  for (std::uint32_t id = 0; id < 4; ++id) fixture.cluster.clients().send_request(first, ReplicaId(id));
  fixture.cluster.run_for(1000);
  fixture.cluster.clients().submit(2, booking::Show{{}, {}, "8841"});
  fixture.check_safe_and_live();
}

// A client's counter is an old copy: another process has used its next numbers. The client then sends the same command
// under the same number.
BOOST_AUTO_TEST_CASE(request_without_nonce) {
  Fixture fixture({});
  sim::Clients& clients = fixture.cluster.clients();
  fixture.open_voyage();
  const std::size_t first = fixture.reserve(1, 8840);
  fixture.settles();

  std::uint64_t number = clients.submission(first).number.value;
  const auto send_from_other_process = [&](const booking::Command& command) {
    constexpr std::uint64_t kItsNonce = 7;
    clients.send_request(clients.make_signed_request(1, ++number, booking::encode(command), kItsNonce), ReplicaId(0));
    fixture.cluster.run_for(200);
  };
  send_from_other_process(booking::Reserve{{{"V"}, std::nullopt, "A"}, "8841"});
  send_from_other_process(booking::Cancel{"8841"});
  const Replica& primary = fixture.cluster.host(0).replica();
  BOOST_REQUIRE(primary.application().last_position(ClientId(1), kSharedSession) == number);

  const SequenceNumber cancelled = primary.executed();
  const std::size_t again = fixture.reserve(1, 8841);
  fixture.settles();
  if (clients.submission(again).sequence <= cancelled) {
    BOOST_ERROR("violated: linearizability: an answer is older than the question");
  }
  fixture.check_safe_and_live();
}

// A booking is delayed, and later requests of its client overtake it. Their answers are long: refusals that name all
// classes of a voyage. Listings would not work here, because they are not part of the state.
BOOST_AUTO_TEST_CASE(results_spend_numbers) {
  Fixture fixture({});
  fixture.open_voyage();
  for (std::size_t i = 0; i < booking::kMaxClassesNamed; ++i) {
    const std::string name = std::string(58, 'c') + static_cast<char>('a' + i);
    fixture.cluster.clients().submit(0, booking::Open{"W", name, 1, {}});
    fixture.settles();
  }
  const RequestPtr booking =
      fixture.cluster.clients().make_signed_request(1, 1, booking::Reserve{{{"V"}, {}, "A"}, "8841"});
  const std::vector<Bytes> refused(kMaxCommandsPerRequest, booking::encode(booking::Reserve{{{"W"}, {}, "D"}, "8842"}));
  for (std::uint64_t n = 2; n <= 20; ++n) {
    const RequestPtr later = fixture.cluster.clients().make_signed_request(1, n, refused);
    for (std::uint32_t id = 0; id < 4; ++id) fixture.cluster.clients().send_request(later, ReplicaId(id));
    fixture.cluster.run_for(1000);
  }
  for (std::uint32_t id = 0; id < 4; ++id) fixture.cluster.clients().send_request(booking, ReplicaId(id));
  fixture.cluster.run_for(1000);
  const std::size_t asked = fixture.cluster.clients().submit(2, booking::Show{{}, {}, "8841"});
  fixture.settles();
  if (!fixture.cluster.clients().submission(asked).result ||
      !fixture.cluster.clients().submission(asked).result->accepted) {
    BOOST_ERROR("violated: liveness: a request within its client's window is never executed");
  }
  fixture.check_safe_and_live();
}

BOOST_AUTO_TEST_SUITE_END()

}  // namespace breakwater::testing::log_test
