// Directed scenarios for the mutants of fair sharing in a replica.
#include <boost/test/unit_test.hpp>

#include "core/admission/admission_queue.hpp"
#include "tests/support/loaded_group.hpp"

namespace breakwater::testing::shares_test {
namespace {

void require(bool holds, const char* property) {
  if (!holds) BOOST_ERROR("violated: " << property);
}

// Decides a slot with these requests, a quarter of a timeout after its proposal. Any later would count as too slow.
void order(EngineRig& rig, std::uint64_t slot, std::vector<RequestPtr> requests) {
  const BatchPtr batch = make_batch(AgreedTime(rig.now_us), std::move(requests));
  rig.step(rig.pre_prepare(0, slot, batch));
  rig.tick(rig.config.view_change_timeout_ticks / 4);
  for (const std::uint32_t backup : {2u, 3u}) rig.step(rig.prepare(backup, 0, slot, batch->digest));
  for (const std::uint32_t peer : {0u, 2u, 3u}) rig.step(rig.commit(peer, 0, slot, batch->digest));
}

}  // namespace

BOOST_AUTO_TEST_SUITE(directed)

BOOST_AUTO_TEST_CASE(work_is_free) {
  AdmissionQueue<int> admission_queue;
  const Principal peer = Principal::of(ReplicaId(1)), flooder = Principal::of(ClientId(1));
  for (int i = 0; i < 100; ++i) admission_queue.push(flooder, 0, 1, 0);
  bool is_heard = true;
  for (int vote = 0; vote < 10; ++vote) {
    admission_queue.push(peer, 1, 1, 0);
    bool was_served = false;
    for (int turn = 0; turn < 2; ++turn) {
      const auto entry = admission_queue.take();
      was_served |= entry->key == peer;
      admission_queue.charge(entry->key, 50'000);
    }
    is_heard &= was_served;
  }
  require(is_heard, "fairness: votes wait for what a client floods with");
}

BOOST_AUTO_TEST_CASE(latecomer_refused) {
  EngineRig rig(0);
  for (std::uint32_t c = 1; c <= kMaxWaitingRequests / kSessionWindow + 1; ++c) {
    for (std::uint64_t n = 1; n <= kSessionWindow; ++n) rig.engine->submit(rig.verified(rig.request(c, n)), false);
  }
  require(!rig.engine->admit(*rig.request(99, 1)), "fairness: a client is refused because others hold everything");
}

BOOST_AUTO_TEST_CASE(faults_forgiven) {
  AdmissionQueue<int> admission_queue;
  const Principal attacker = Principal::of(ReplicaId(1));
  int checks = 0;
  for (std::uint64_t ms = 0; ms < 10'000; ++ms) {
    if (admission_queue.push(attacker, 1, 1, ms * 1'000'000)) continue;
    ++checks;
    admission_queue.take();
    admission_queue.fault(attacker, ms * 1'000'000);
  }
  require(checks < 100, "fairness: bad signatures buy checks without end");
}

// A desk has many requests in flight. A correct primary gives it a turn every quarter of a timeout.
BOOST_AUTO_TEST_CASE(turns_forgotten) {
  EngineRig rig(1);
  for (std::uint64_t n = 1; n <= 8; ++n) rig.submit(rig.request(7, n));
  for (std::uint64_t n = 1; n <= 8; ++n) order(rig, n, {rig.request(7, n)});
  require(rig.sent_of<ViewChange>().empty(), "liveness: a correct primary is left for what one desk has under way");
}

// Number 1 is left out, while its client is served.
BOOST_AUTO_TEST_CASE(any_turn_excuses) {
  EngineRig rig(1);
  for (std::uint64_t n = 1; n <= 8; ++n) rig.submit(rig.request(7, n));
  for (std::uint64_t n = 1; n <= 7; ++n) order(rig, n, {rig.request(7, n + 1)});
  require(!rig.sent_of<ViewChange>().empty(), "liveness: a request is left out for as long as its client is served");
}

// Whether a backup leaves a primary that proposes at a steady rate, but never has `left_out` in a slot.
bool is_left_for(const RequestPtr& left_out) {
  LoadedGroup group;
  const std::uint64_t timeout = group.rig.config.view_change_timeout_ticks;
  group.rig.submit(left_out);
  BatchPtr next;  // always in flight: the primary is not idle
  group.ticks_until_view_change(RequestQueue::is_large(*left_out) ? timeout * 5 / 4 : timeout * 3 / 4,
                                [&](std::uint64_t tick) {
                                  if (tick % 10 != 0) return;
                                  if (next != nullptr) group.decide(next);
                                  next = group.load(group.slots + 1);
                                  group.rig.step(group.rig.pre_prepare(0, group.slots + 1, next));
                                });
  return group.has_started_view_change();
}

BOOST_AUTO_TEST_CASE(others_first) {
  require(is_left_for(EngineRig(1).request(7, 1)), "fairness: a primary serves an accomplice alone, and stays");
}

// Uses a large request, because the slots themselves reveal when a small request is left out.
BOOST_AUTO_TEST_CASE(timer_reset_by_any) {
  const RequestPtr large = EngineRig(1).request(7, 1, std::string(9000, 'x'));
  require(is_left_for(large), "liveness: a request waits as long as others execute");
}

// The backups get a request that the primary has no capacity for, because the desk fills its window with lower numbers.
BOOST_AUTO_TEST_CASE(given_up_is_timed) {
  EngineRig rig(1);
  rig.submit(rig.request(7, 1000));
  for (std::uint64_t n = 1; n <= 40; ++n) order(rig, n, {rig.request(7, n)});
  require(rig.sent_of<ViewChange>().empty(), "liveness: one desk has a correct primary left");
}

// The primary serves all clients in turn, but rests briefly after each slot. No single rest is a fault, yet the group
// reaches only a fraction of its throughput.
bool is_slow_one_left(bool others_suspect) {
  LoadedGroup group;
  EngineRig& rig = group.rig;
  rig.others_suspect = others_suspect;
  std::uint64_t asked = 0, number = 0;
  BatchPtr next;
  const std::uint64_t limit = 10 * rig.config.view_change_timeout_ticks;
  const std::uint64_t ticks = group.ticks_until_view_change(limit, [&](std::uint64_t tick) {
    for (; asked < number + 50; ++asked) {
      for (const RequestPtr& request : group.one_of_each(asked + 1)) rig.submit(request);
    }
    if (tick % 8 == 1) next = group.propose_one_of_each(++number);
    if (tick % 8 == 6) group.decide(next);
  });
  return ticks < limit;
}

BOOST_AUTO_TEST_CASE(slow_ways_unseen) {
  require(is_slow_one_left(true), "liveness: a slow primary stays though all suspect it");
}

// The next primary would have to get all slots behind a gap executed, however long that takes.
BOOST_AUTO_TEST_CASE(votes_far_ahead) {
  EngineRig rig(1);
  for (std::uint64_t n = 2; n <= 60; ++n) rig.step(rig.pre_prepare(0, n, rig.batch(n)));
  require(rig.sent_of<Prepare>().size() < rig.config.pipeline,
          "liveness: a liar leaves more work than a view has time for");
}

// After a pause, a replica reads old messages: the next proposal's time is too old, and the others' votes were lost.
BOOST_AUTO_TEST_CASE(blames_from_memory) {
  EngineRig rig(1);
  const AgreedTime before(rig.now_us);
  rig.now_us += 12'000'000;
  rig.tick();
  rig.step(rig.pre_prepare(0, 1, make_batch(before, {rig.request(7, 1)})));
  for (const std::uint32_t other : {2u, 3u}) {
    const auto status = std::make_shared<Status>(ReplicaId(other));
    status->decided = SequenceNumber(1000);
    rig.step(status);
  }
  rig.tick(rig.config.view_change_timeout_ticks * 7 / 8);
  require(rig.sent_of<ViewChange>().empty(),
          "liveness: a replica that stands still now and then leaves correct primaries");
}

BOOST_AUTO_TEST_CASE(leaves_alone) {
  require(!is_slow_one_left(false), "liveness: a client can remove any primary by misleading one backup after another");
}

BOOST_AUTO_TEST_SUITE_END()

}  // namespace breakwater::testing::shares_test
