// Directed scenarios for mutants of the call table, of tombstones, and of bookings over several voyages.
#include <boost/test/unit_test.hpp>

#include "lab/fault/fault.hpp"
#include "tests/support/assertions.hpp"
#include "tests/support/reconfig_cluster.hpp"

namespace breakwater::testing::calls_test {

const booking::Reserve kReserve{{{"V"}, std::nullopt, "A"}, "late"};

// The second attempt comes at once, and the first one after three seconds.
sim::LateCall late_reservation() {
  return {.command = kReserve, .key = "k", .held_ms = 3000, .retry_ms = 100, .next = booking::Cancel{"late"}};
}

// Lets the call end, and checks the outcomes of both attempts unless an oracle has objected.
void expect(ReconfigCluster& world, const sim::Caller& caller, CallStatus first, CallStatus second) {
  world.soon([&] { return caller.is_done() || world.oracles.violation(); });
  if (!world.is_safe()) return;
  BOOST_REQUIRE(caller.is_done());
  BOOST_TEST(world.clients().submission(caller.first()).status == first);
  BOOST_TEST(world.clients().submission(caller.second()).status == second);
  world.check_safe_and_live();
}

BOOST_AUTO_TEST_SUITE(directed)

BOOST_AUTO_TEST_CASE(call_forgotten) {
  ReconfigCluster world(changing("pbft"));
  expect(world, world.faults().call_late(late_reservation()), CallStatus::repeated, CallStatus::executed);
}

// The first attempt is refused after its deadline. The second one begins later, so its own deadline has not passed.
BOOST_AUTO_TEST_CASE(refusal_forgotten) {
  ReconfigCluster world(changing("pbft"));
  const sim::LateCall call{.command = kReserve, .key = "k", .held_ms = 1000, .retry_ms = 2000, .timeout_ms = 500};
  expect(world, world.faults().call_late(call), CallStatus::deadline_passed, CallStatus::deadline_passed);
}

// Without a key, only the deadline stops the first attempt.
BOOST_AUTO_TEST_CASE(deadline_ignored) {
  ReconfigCluster world(changing("pbft"));
  sim::LateCall call = late_reservation();
  call.key.clear();
  call.timeout_ms = 1000;
  expect(world, world.faults().call_late(call), CallStatus::deadline_passed, CallStatus::executed);
}

// All replicas start again from a checkpoint that is later than the second attempt.
BOOST_AUTO_TEST_CASE(calls_outside_digest) {
  ReconfigCluster world(changing("pbft"));
  const sim::Caller& caller = world.faults().call_late(late_reservation());
  world.run_for(500);
  world.pass_checkpoint();
  fault::inject(world, fault::KillAll{});
  expect(world, caller, CallStatus::repeated, CallStatus::executed);
}

BOOST_AUTO_TEST_CASE(full_table_forgets) {
  sim::ClusterOptions options = changing("pbft");
  options.service.set(kIdempotencyTableBytes, 65536);
  ReconfigCluster world(options);
  sim::LateCall call = late_reservation();
  call.fills_table = true;
  expect(world, world.faults().call_late(call), CallStatus::table_full, CallStatus::table_full);
}

BOOST_AUTO_TEST_CASE(tombstone_ignored) {
  ReconfigCluster world(changing("pbft"));
  sim::LateCall call = late_reservation();
  call.key.clear();
  std::get<booking::Reserve>(call.command).guard.unless_cancelled = true;
  std::get<booking::Cancel>(*call.next).tombstone = true;
  expect(world, world.faults().call_late(call), CallStatus::executed, CallStatus::executed);
  BOOST_TEST(world.faults().counts().contains("late-attempt-at-tombstone"));
}

BOOST_AUTO_TEST_CASE(first_voyage_only) {
  ReconfigCluster world(changing("pbft"));
  world.clients().submit(0, booking::Open{"W", "A", 1, {}});
  world.settles();
  world.clients().submit(1, booking::Reserve{{{"W"}, "A-1"}, "night"});
  world.settles();
  const std::size_t stay = world.clients().submit(2, booking::Reserve{{{"V", "W"}, "A-1"}, "stay"});
  world.settles();
  if (world.is_safe())
    BOOST_TEST(world.clients().submission(stay).result.value().reason == booking::Reason::suite_taken);
}

BOOST_AUTO_TEST_SUITE_END()

}  // namespace breakwater::testing::calls_test
