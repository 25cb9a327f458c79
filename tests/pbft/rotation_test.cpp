// Terms, hand-overs and the choice of the next primary (docs/design/timing.md, "Judging the primary").
#include <boost/test/unit_test.hpp>

#include "tests/support/assertions.hpp"
#include "tests/support/engine_rig.hpp"

namespace breakwater::testing::rotation_test {
namespace {

std::uint64_t view_of(const EngineRig& rig) { return rig.engine->status().view.value; }

void hear(EngineRig& rig, std::uint32_t from, bool Status::* flag = nullptr) {
  const auto status = std::make_shared<Status>(ReplicaId(from));
  if (flag != nullptr) (*status).*flag = true;
  rig.step(status);
}

// Replica 0 orders a request every `pause` ticks until it resigns, and returns after how many ticks that was.
std::uint64_t lead(EngineRig& rig, std::uint64_t pause) {
  std::uint64_t ticks = 0;
  for (std::uint64_t n = 1; view_of(rig) == 0 && ticks < 2 * rig.config.primary_term_ticks; ++n) {
    rig.submit(rig.request(1, n));
    rig.decide(0, n, rig.batch(n));
    if (n % rig.config.checkpoint_interval == 0) {
      for (const std::uint32_t id : {1u, 2u}) rig.step(rig.checkpoint(id, n, rig.root_of(SequenceNumber(n))));
    }
    for (std::uint64_t i = 0; i < pause && view_of(rig) == 0; ++i, ++ticks) rig.tick();
  }
  return ticks;
}

BOOST_AUTO_TEST_SUITE(rotation)

BOOST_AUTO_TEST_CASE(a_busy_primary_resigns_at_a_stable_checkpoint_near_the_end_of_its_tenure) {
  EngineRig rig(0);
  const std::uint64_t due = rig.config.primary_term_ticks - rig.config.view_change_timeout_ticks, ticks = lead(rig, 9);
  BOOST_TEST(ticks >= due - due / 5, ticks);
  BOOST_TEST(ticks < due, ticks);
  BOOST_TEST(rig.engine->status().view_change_reason == ViewChangeReason::planned_hand_over);
  BOOST_TEST(rig.sent_of<ViewChange>().at(0)->body.prepared.empty());
}

BOOST_AUTO_TEST_CASE(without_a_checkpoint_it_resigns_one_timeout_before_the_tenure_ends) {
  EngineRig rig(0);
  BOOST_TEST(lead(rig, 190) == rig.config.primary_term_ticks - rig.config.view_change_timeout_ticks);
}

BOOST_AUTO_TEST_CASE(idle_time_does_not_count) {
  for (const std::uint32_t self : {0u, 1u}) {
    EngineRig rig(self);
    rig.submit(rig.request(1, 1));
    rig.decide(0, 1, rig.batch(1));
    rig.tick(2 * rig.config.primary_term_ticks);
    BOOST_TEST(view_of(rig) == 0u);
  }
}

// The primary may have decided such a slot in the view before. Its own count of the tenure would then lag.
BOOST_AUTO_TEST_CASE(a_slot_that_the_new_view_repeats_does_not_shorten_the_tenure) {
  const auto ticks_until_it_leaves = [](std::uint64_t repeated_slots) {
    EngineRig rig(2);
    ViewChange::Body log;
    if (repeated_slots > 0) {
      rig.step(rig.pre_prepare(0, 1, rig.batch(1)));
      log.prepared.push_back(rig.prepared(0, 1, rig.batch(1)->digest, {1, 3}));
    }
    rig.step(rig.honest_new_view(1, {rig.view_change(0, 1), rig.view_change(1, 1, 0, log), rig.view_change(3, 1)}));
    if (repeated_slots > 0) rig.decide(1, 1, rig.batch(1));
    rig.tick(rig.config.view_change_timeout_ticks);

    const std::uint64_t slot = repeated_slots + 1;
    rig.decide(1, slot, rig.batch(slot));
    BOOST_TEST(rig.engine->status().chosen.value == slot);
    rig.step(rig.view_change(3, 2));
    std::uint64_t ticks = 0;
    for (; view_of(rig) == 1 && ticks < 2 * rig.config.primary_term_ticks; ++ticks) rig.tick();
    BOOST_TEST(rig.engine->status().view_change_reason == ViewChangeReason::primary_overstays);
    return ticks;
  };
  BOOST_TEST(ticks_until_it_leaves(1) == ticks_until_it_leaves(0));
}

BOOST_AUTO_TEST_CASE(a_former_primary_relays_its_queue_and_later_requests_at_once) {
  EngineRig rig(0);
  rig.submit(rig.request(7, 1));
  rig.tick(rig.config.primary_term_ticks);
  rig.submit(rig.request(8, 1));
  BOOST_TEST(rig.sent_of<RelayedRequest>().size() == 2u);
  for (const Outbound& out : rig.sent) {
    if (out.message->relayed_client_request()) BOOST_TEST(out.to == ReplicaId(1));
  }
}

BOOST_AUTO_TEST_CASE(the_successor_proposes_what_came_before_the_resignation) {
  EngineRig rig(1);
  rig.step(std::make_shared<RelayedRequest>(ReplicaId(0), rig.request(7, 1)));
  rig.step(rig.view_change(0, 1));
  rig.step(rig.view_change(2, 1));
  BOOST_TEST(rig.sent_of<NewView>().size() == 1u);
  BOOST_TEST(rig.sent_of<PrePrepare>().size() == 1u);
}

BOOST_AUTO_TEST_CASE(a_hand_over_shows_as_a_view_change_only_if_it_takes_long) {
  EngineRig rig(2);
  rig.step(rig.view_change(0, 1));
  BOOST_TEST(rig.engine->status().view_change_reason == ViewChangeReason::planned_hand_over);
  BOOST_TEST(rig.engine->status().role == ReplicaRole::backup);
  rig.tick(rig.config.view_change_timeout_ticks / 2);
  BOOST_TEST(rig.engine->status().role == ReplicaRole::view_changing);
}

BOOST_AUTO_TEST_CASE(a_primary_that_restarted_or_was_deposed_did_not_plan_to_resign) {
  for (const std::vector<std::uint32_t>& complaining : {std::vector{0u}, std::vector{1u, 3u}}) {
    EngineRig rig(2);
    for (const std::uint32_t id : complaining) hear(rig, id, &Status::suspects_primary);
    rig.step(rig.view_change(0, 1));
    BOOST_TEST(rig.engine->status().view_change_reason == ViewChangeReason::primary_left);
  }
}

BOOST_AUTO_TEST_CASE(a_liar_cannot_choose_its_successor) {
  EngineRig rig(3);
  rig.step(rig.view_change(0, 2));
  BOOST_TEST(view_of(rig) == 1u);
}

// Replica 1 is silent, replica 2 is convicted, replica 3 declines, and replica 4 waits in a later view.
BOOST_AUTO_TEST_CASE(replicas_that_cannot_lead_are_skipped_on_every_way_out_of_a_view) {
  const std::function<void(EngineRig&)> ways[] = {[](EngineRig& rig) { rig.step(rig.view_change(0, 1)); },
                                                  [](EngineRig& rig) {
                                                    for (const std::uint64_t number : {1u, 2u})
                                                      rig.step(rig.pre_prepare(0, 1, rig.batch(number)));
                                                  },
                                                  [](EngineRig& rig) {
                                                    for (std::uint32_t id = 6; id < 10; ++id)
                                                      rig.step(rig.view_change(id, 1));
                                                  },
                                                  [](EngineRig& rig) {
                                                    const auto garbled = rig.pre_prepare(0, 1, rig.batch(1));
                                                    garbled->header.signature.bytes[0] ^= 1;
                                                    rig.step(garbled);
                                                    for (std::uint32_t id = 6; id < 10; ++id)
                                                      hear(rig, id, &Status::suspects_primary);
                                                  }};
  for (const auto& leave : ways) {
    EngineRig rig(12, 13);
    rig.tick(2 * rig.config.idle_status_interval_ticks);
    for (std::uint32_t id = 2; id < 12; ++id) hear(rig, id, id == 3 ? &Status::declines_lead : nullptr);
    for (const std::uint64_t number : {1u, 2u}) rig.step(rig.commit(2, 0, 1, rig.batch(number)->digest));
    rig.step(rig.view_change(4, 100));
    leave(rig);
    BOOST_TEST(view_of(rig) == 5u);
  }
}

// It may be the one that was cut off. If it skipped the others, it would wait for them in a far view.
BOOST_AUTO_TEST_CASE(a_replica_that_hears_nobody_skips_nobody) {
  EngineRig rig(0);
  lead(rig, 190);
  BOOST_TEST(view_of(rig) == 1u);
}

BOOST_AUTO_TEST_CASE(a_pause_of_this_replica_ends_no_view) {
  EngineRig rig(1);
  rig.submit(rig.request(7, 1));
  rig.now_us += 3'600'000'000;
  rig.tick(rig.config.view_change_timeout_ticks - 1);
  BOOST_TEST(view_of(rig) == 0u);
}

// Full queues from all backups would delay the votes.
BOOST_AUTO_TEST_CASE(large_requests_of_one_client_are_relayed_again_only_in_part) {
  EngineRig rig(2);
  for (std::uint64_t n = 1; n <= 10; ++n) rig.submit(rig.request(7, n, std::string(150'000, 'x')));
  for (std::uint64_t n = 1; n <= 10; ++n) rig.submit(rig.request(8, n));
  rig.clear();
  rig.step(rig.view_change(0, 1));
  BOOST_TEST(rig.sent_of<RelayedRequest>().size() == 4u + 10u);
}

BOOST_AUTO_TEST_SUITE_END()

}  // namespace
}  // namespace breakwater::testing::rotation_test
