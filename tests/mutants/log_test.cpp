// Directed scenarios for mutants of the log, of clients and of sessions.
#include <boost/test/unit_test.hpp>

#include "tests/mutants/fixture.hpp"

namespace breakwater::testing::log_test {

BOOST_AUTO_TEST_SUITE(directed)

// A lying primary proposes far beyond the window.
BOOST_AUTO_TEST_CASE(no_high_watermark) {
  ClusterOptions options;
  options.byzantine[0] = Stage::kPlayed;
  Stage stage(options);
  const BatchPtr batch = stage.batch(1, 8841);
  const SignedStatement proposal = stage.sign(StatementKind::pre_prepare, 0, 0, 1000, batch->digest);
  stage.say(0, {1, 2, 3}, std::make_shared<PrePrepare>(proposal, batch));
  stage.cluster.run_for(100);
  stage.open_voyage();
  stage.judge();
}

// After a restart from a checkpoint, a request arrives again that was executed before that checkpoint.
BOOST_AUTO_TEST_CASE(sessions_outside_digest) {
  Stage stage({});
  stage.open_voyage();
  stage.settles();
  const std::size_t first = stage.reserve(1, 8841);
  stage.settles();
  stage.cluster.submit(1, booking::Cancel{8841});
  for (std::uint64_t i = 0; i < 8; ++i) {
    stage.reserve(2, 100 + i);
    stage.settles();
  }
  stage.cluster.crash(0);
  stage.cluster.restart(0);
  stage.cluster.send_request(stage.cluster.call(first).request, ReplicaId(0));
  for (std::uint64_t i = 0; i < 8; ++i) {
    stage.reserve(2, 200 + i);
    stage.settles();
  }
  stage.judge();
}

// A lying primary gives replica 1 a proposal, and another one after its restart.
static void propose_before_and_after_a_restart(bool loses_transaction) {
  ClusterOptions options;
  options.byzantine[0] = Stage::kPlayed;
  Stage stage(options);
  const auto propose = [&](booking::BookingNumber booking) {
    const BatchPtr batch = stage.batch(1, booking);
    stage.say(0, {1},
              std::make_shared<PrePrepare>(stage.sign(StatementKind::pre_prepare, 0, 0, 1, batch->digest), batch));
    stage.cluster.run_for(20);
  };
  stage.carry([](ReplicaId from, ReplicaId, const Message&) { return from.value == 0; });
  stage.cluster.run_for(50);
  if (loses_transaction) stage.cluster.crash_at_commit(1, 0);
  propose(1);
  BOOST_REQUIRE(stage.cluster.is_up(1) != loses_transaction);
  if (!loses_transaction) stage.cluster.crash(1);
  stage.cluster.restart(1);
  stage.cluster.run_for(20);
  propose(2);
  stage.judge();
}
BOOST_AUTO_TEST_CASE(send_before_sync) { propose_before_and_after_a_restart(true); }
BOOST_AUTO_TEST_CASE(forget_votes) { propose_before_and_after_a_restart(false); }

// A liar answers first.
BOOST_AUTO_TEST_CASE(f_replies) {
  ClusterOptions options;
  options.byzantine[0] = "lie-to-clients";
  Stage stage(options);
  stage.open_voyage();
  stage.settles();
  for (std::uint64_t i = 0; i < 16; ++i) {
    stage.reserve(1, 100 + i);
    stage.settles();
  }
  stage.judge();
}

// A client repeats an executed request after its effect was undone.
BOOST_AUTO_TEST_CASE(re_execute) {
  Stage stage({});
  stage.open_voyage();
  stage.settles();
  const std::size_t first = stage.reserve(1, 8841);
  stage.settles();
  stage.cluster.submit(1, booking::Cancel{8841});
  stage.settles();
  stage.cluster.send_request(stage.cluster.call(first).request, ReplicaId(0));
  stage.cluster.run_for(500);
  stage.cluster.submit(2, booking::Show{{}, {}, 8841});
  stage.judge();
}

// A client's counter is restored from an old copy. The client then sends the same command under the same number.
BOOST_AUTO_TEST_CASE(request_without_nonce) {
  Stage stage({});
  stage.open_voyage();
  stage.reserve(1, 8841);
  stage.settles();
  const std::size_t cancelled = stage.cluster.submit(1, booking::Cancel{8841});
  stage.settles();
  stage.cluster.restore_counter(1, 0);
  const std::size_t again = stage.reserve(1, 8841);
  stage.settles();
  if (stage.cluster.call(again).sequence <= stage.cluster.call(cancelled).sequence) {
    BOOST_ERROR("violated: linearizability: an answer is older than the question");
  }
  stage.judge();
}

// A booking is delayed, and later requests of its client overtake it. Their answers are long: refusals that name all
// classes of a voyage. Listings would not work here, because they are not part of the state.
BOOST_AUTO_TEST_CASE(results_spend_numbers) {
  Stage stage({});
  stage.open_voyage();
  for (std::size_t i = 0; i < booking::kMaxClassesNamed; ++i) {
    const std::string name = std::string(58, 'c') + static_cast<char>('a' + i);
    stage.cluster.submit(0, booking::Open{"W", name, 1, {}});
    stage.settles();
  }
  const RequestPtr booking = stage.cluster.make_signed_request(1, 1, booking::Reserve{{"V", {}, "A"}, 8841});
  const std::vector<Bytes> refused(kMaxCommandsPerRequest, booking::encode(booking::Reserve{{"W", {}, "D"}, 8842}));
  for (std::uint64_t n = 2; n <= 20; ++n) {
    const RequestPtr later = stage.cluster.make_signed_request(1, n, refused);
    for (std::uint32_t id = 0; id < 4; ++id) stage.cluster.send_request(later, ReplicaId(id));
    stage.cluster.run_for(1000);
  }
  for (std::uint32_t id = 0; id < 4; ++id) stage.cluster.send_request(booking, ReplicaId(id));
  stage.cluster.run_for(1000);
  const std::size_t asked = stage.cluster.submit(2, booking::Show{{}, {}, 8841});
  stage.settles();
  if (!stage.cluster.call(asked).result || !stage.cluster.call(asked).result->accepted) {
    BOOST_ERROR("violated: liveness: a request within its client's window is never executed");
  }
  stage.judge();
}

BOOST_AUTO_TEST_SUITE_END()

}  // namespace breakwater::testing::log_test
