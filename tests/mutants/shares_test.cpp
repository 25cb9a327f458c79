// Directed scenarios for the mutants of fair sharing in a replica.
#include <boost/test/unit_test.hpp>

#include "core/admission/admission_queue.hpp"
#include "tests/support/engine_rig.hpp"

namespace breakwater::testing::shares_test {
namespace {

void require(bool holds, const char* property) {
  if (!holds) BOOST_ERROR("violated: " << property);
}

}  // namespace

BOOST_AUTO_TEST_SUITE(directed)

BOOST_AUTO_TEST_CASE(work_is_free) {
  AdmissionQueue<int> admission_queue;
  const Principal peer = Principal::of(ReplicaId(1)), flooder = Principal::of(ClientId(1));
  for (int i = 0; i < 100; ++i) admission_queue.push(flooder, 0, 1, {});
  bool is_heard = true;
  for (int vote = 0; vote < 10; ++vote) {
    admission_queue.push(peer, 1, 1, {});
    bool was_served = false;
    for (int turn = 0; turn < 2; ++turn) {
      const auto entry = admission_queue.take({});
      was_served |= entry->key == peer;
      admission_queue.charge(entry->key, 50'000);
    }
    is_heard &= was_served;
  }
  require(is_heard, "fairness: votes wait for what a client floods with");
}

BOOST_AUTO_TEST_CASE(latecomer_refused) {
  EngineRig rig(0);
  for (std::uint32_t c = 1; c <= kMaxWaitingWork / kMinRequestWork / kSessionWindow + 1; ++c) {
    for (std::uint64_t n = 1; n <= kSessionWindow; ++n) rig.engine->submit(rig.verified(rig.request(c, n)), false);
  }
  require(!rig.engine->admit(*rig.request(99, 1)), "fairness: a client is refused because others hold everything");
}

BOOST_AUTO_TEST_CASE(bucket_not_drained) {
  AdmissionQueue<int> admission_queue;
  const Principal attacker = Principal::of(ReplicaId(1));
  int checks = 0;
  for (std::int64_t now = 0; now < 5'000'000'000; now += 50'000) {
    if (!admission_queue.admits(attacker, 200, now)) continue;
    ++checks;
    admission_queue.drain(attacker, {200, 1}, now);
  }
  require(checks < 20'000, "fairness: bad signatures buy checks without end");
}

// The next primary would have to get all slots behind a gap executed, however long that takes.
BOOST_AUTO_TEST_CASE(votes_far_ahead) {
  EngineRig rig(1);
  for (std::uint64_t n = 2; n <= 60; ++n) rig.step(rig.pre_prepare(0, n, rig.batch(n)));
  require(rig.sent_of<Prepare>().size() < rig.config.pipeline,
          "liveness: a liar leaves more work than a view has time for");
}

BOOST_AUTO_TEST_SUITE_END()

}  // namespace breakwater::testing::shares_test
