// Tests of PrimaryMonitor: a primary that is slow, but never exceeds the timeout.
#include <boost/test/unit_test.hpp>

#include "tests/support/loaded_group.hpp"

using namespace breakwater;
using namespace breakwater::testing;

namespace {

BOOST_AUTO_TEST_SUITE(slow_primary)

// Such a primary would otherwise keep a group at the speed of its timeout for ever.
BOOST_AUTO_TEST_CASE(a_primary_that_sits_on_a_request_is_left_before_the_timeout) {
  EngineRig rig(1);
  const std::uint64_t timeout = rig.config.view_change_timeout_ticks;
  rig.submit(rig.request(1, 1));
  rig.tick(timeout * 5 / 8 - 3);
  BOOST_TEST(rig.sent_of<ViewChange>().empty());
  rig.tick(3);
  BOOST_TEST(rig.sent_of<ViewChange>().size() == 1u);
}

// The primary is also replaced if it delays each request for a shorter time, while other requests wait.
BOOST_AUTO_TEST_CASE(what_it_withholds_adds_up_over_requests_that_overlap) {
  EngineRig rig(1);
  const std::uint64_t delay = rig.config.view_change_timeout_ticks * 7 / 16;
  std::uint64_t number = 0;
  for (std::uint64_t slot = 1; slot <= 20 && rig.sent_of<ViewChange>().empty(); ++slot) {
    rig.submit(rig.request(7, ++number));
    rig.tick(delay / 2);
    rig.submit(rig.request(7, ++number));
    rig.tick(delay / 2);
    if (rig.sent_of<ViewChange>().empty() && number > 2) {
      const auto late = [&](std::uint64_t n) { return rig.request(7, n); };
      rig.decide(0, slot - 1, make_batch(AgreedTime(EngineRig::kNowUs), {late(number - 3), late(number - 2)}));
    }
  }
  BOOST_TEST(rig.sent_of<ViewChange>().size() == 1u);
}

// An idle primary is also replaced if it proposed a slot far ahead, which cannot execute.
BOOST_AUTO_TEST_CASE(a_proposal_far_ahead_hides_no_idle_primary) {
  EngineRig rig(1);
  rig.step(rig.pre_prepare(0, 20, make_batch(AgreedTime(rig.now_us), {rig.request(8, 1)})));
  rig.submit(rig.request(7, 1));
  rig.tick(rig.config.view_change_timeout_ticks * 5 / 8);
  BOOST_TEST(rig.sent_of<ViewChange>().size() == 1u);
}

// The primary serves all clients in turn, a few per slot. Its rests between slots are short but fill most of the time.
BOOST_AUTO_TEST_CASE(a_primary_that_is_idle_for_most_of_the_time_is_left) {
  for (const std::uint64_t rest : {3u, 9u}) {
    LoadedGroup group;
    EngineRig& rig = group.rig;
    for (std::uint64_t n = 1; n <= 100; ++n) {
      for (const RequestPtr& request : group.one_of_each(n)) rig.submit(request);
    }
    BatchPtr next;
    std::uint64_t number = 0;
    const std::uint64_t ticks = group.ticks_until_view_change(600, [&](std::uint64_t tick) {
      if (tick % (4 + rest) == rest) next = group.propose_one_of_each(++number);
      if (tick % (4 + rest) == 3 + rest) group.decide(next);
    });
    const std::uint64_t timeout = rig.config.view_change_timeout_ticks;
    BOOST_TEST((rest == 9 ? ticks < 2 * timeout : ticks == 600), "after " << ticks << " ticks, at rest for " << rest);
  }
}

// The primary orders executed requests over and over, to look busy.
BOOST_AUTO_TEST_CASE(repetitions_do_not_count_as_work) {
  LoadedGroup group;
  group.rig.submit(group.rig.request(7, 1));
  const std::uint64_t ticks = group.ticks_until_view_change(400, [&](std::uint64_t tick) {
    if (tick % 30 == 0) group.rig.step(group.rig.pre_prepare(0, group.slots + 1, group.load(1)));
    if (tick % 30 == 29) group.decide(group.load(1));
  });
  BOOST_TEST(ticks < group.rig.config.view_change_timeout_ticks);
}

// An accomplice sends one large request after another, and the primary orders only those.
BOOST_AUTO_TEST_CASE(large_requests_make_up_for_no_others) {
  LoadedGroup group;
  EngineRig& rig = group.rig;
  rig.submit(rig.request(7, 1));
  BatchPtr large;
  const std::uint64_t ticks = group.ticks_until_view_change(400, [&](std::uint64_t tick) {
    if (tick % 10 == 0) {
      large = make_batch(AgreedTime(EngineRig::kNowUs), {rig.request(8, tick + 1, std::string(9000, 'x'))});
      rig.step(rig.pre_prepare(0, group.slots + 1, large));
    }
    if (tick % 10 == 9) group.decide(large);
  });
  BOOST_TEST(ticks < rig.config.view_change_timeout_ticks * 3 / 4);
}

// An accomplice sends small requests at the group's best rate. With many accomplices, detection takes longer.
BOOST_AUTO_TEST_CASE(a_primary_that_serves_others_first_is_left) {
  for (const std::uint32_t in_crowd : {0u, 9u}) {
    LoadedGroup group;
    EngineRig& rig = group.rig;
    for (std::uint32_t accomplice = 0; accomplice < in_crowd; ++accomplice) {
      for (std::uint64_t n = 1; n <= kSessionWindow; ++n) rig.submit(rig.request(10 + accomplice, n));
    }
    rig.submit(rig.request(7, 1));
    const std::uint64_t ticks = group.ticks_until_view_change(400, [&](std::uint64_t tick) {
      if (tick % 10 == 0) group.decide(group.load(group.slots + 1));
    });
    BOOST_TEST(ticks < rig.config.view_change_timeout_ticks * (in_crowd > 0 ? 15 : 12) / 16);
  }
}

// The primary is never late itself. But it made some backups leave the view, so each quorum needs its accomplice.
BOOST_AUTO_TEST_CASE(a_primary_under_whom_others_vote_late_is_left) {
  EngineRig rig(1);
  const std::uint64_t timeout = rig.config.view_change_timeout_ticks;
  std::uint64_t slot = 0;
  for (; slot < 40 && rig.sent_of<ViewChange>().empty(); ++slot) {
    rig.submit(rig.request(7, slot + 1));
    const BatchPtr batch = make_batch(AgreedTime(rig.now_us), {rig.request(7, slot + 1)});
    rig.step(rig.pre_prepare(0, slot + 1, batch));
    for (const std::uint32_t backup : {2u, 3u}) rig.step(rig.prepare(backup, 0, slot + 1, batch->digest));
    rig.step(rig.commit(0, 0, slot + 1, batch->digest));
    rig.tick(timeout / 4);
    rig.step(rig.commit(2, 0, slot + 1, batch->digest));
    if (slot % rig.config.checkpoint_interval != rig.config.checkpoint_interval - 1) continue;
    for (const std::uint32_t id : {0u, 2u})
      rig.step(rig.checkpoint(id, slot + 1, rig.root_of(SequenceNumber(slot + 1))));
  }
  BOOST_TEST(slot == 32u);  // eight timeouts
}

// The primary leaves out one backup, so that every decision needs its own vote. It always sends that vote late, but
// never so late that a request waits for the whole timeout.
BOOST_AUTO_TEST_CASE(a_primary_that_holds_back_its_votes_is_left) {
  for (const std::uint32_t silent : {0u, 2u}) {  // the primary, or another backup (not the primary's fault)
    EngineRig rig(1);
    const std::uint64_t timeout = rig.config.view_change_timeout_ticks;
    for (std::uint64_t n = 1; n <= 6 && rig.sent_of<ViewChange>().empty(); ++n) {
      rig.submit(rig.request(7, n));
      const BatchPtr batch = make_batch(AgreedTime(rig.now_us), {rig.request(7, n)});
      rig.step(rig.pre_prepare(0, n, batch));
      for (const std::uint32_t backup : {2u, 3u}) rig.step(rig.prepare(backup, 0, n, batch->digest));
      rig.step(rig.commit(2 - silent, 0, n, batch->digest));
      rig.tick(timeout / 2);
      rig.step(rig.commit(silent, 0, n, batch->digest));
      rig.tick(timeout / 20);
    }
    BOOST_TEST(rig.sent_of<ViewChange>().size() == (silent == 0 ? 1u : 0u));
  }
}

// The primary is also replaced if no single vote is late enough to count as a fault.
BOOST_AUTO_TEST_CASE(votes_that_are_late_for_most_of_the_time_add_up) {
  for (const std::uint32_t silent : {0u, 2u}) {
    EngineRig rig(1);
    for (std::uint64_t n = 1; n <= 25 && rig.sent_of<ViewChange>().empty(); ++n) {
      const BatchPtr batch = make_batch(AgreedTime(rig.now_us), {rig.request(7, n)});
      rig.step(rig.pre_prepare(0, n, batch));
      for (const std::uint32_t backup : {2u, 3u}) rig.step(rig.prepare(backup, 0, n, batch->digest));
      rig.step(rig.commit(2 - silent, 0, n, batch->digest));
      rig.tick(rig.config.view_change_timeout_ticks / 8 - 1);
      rig.step(rig.commit(silent, 0, n, batch->digest));
      rig.tick(2);
    }
    BOOST_TEST(rig.sent_of<ViewChange>().size() == (silent == 0 ? 1u : 0u));
  }
}

// The primary sends its proposals to this backup long after it sends them to the others.
BOOST_AUTO_TEST_CASE(a_primary_that_holds_back_its_proposals_is_left) {
  EngineRig rig(1);
  const std::uint64_t timeout = rig.config.view_change_timeout_ticks;
  for (std::uint64_t n = 1; n <= 6 && rig.sent_of<ViewChange>().empty(); ++n) {
    const BatchPtr batch = make_batch(AgreedTime(rig.now_us), {rig.request(7, n)});
    rig.step(rig.prepare(2, 0, n, batch->digest));
    rig.tick(timeout / 2);
    rig.decide(0, n, batch);
    rig.tick(timeout / 20);
  }
  BOOST_TEST(rig.sent_of<ViewChange>().size() == 1u);
}

// Later proposals come at once and hold large requests. So no request seems to wait, and the primary gets extra time.
BOOST_AUTO_TEST_CASE(a_primary_that_holds_back_the_next_proposal_and_no_other_is_left) {
  LoadedGroup group;
  EngineRig& rig = group.rig;
  const std::uint64_t timeout = rig.config.view_change_timeout_ticks;
  const std::uint64_t pause = timeout / 4 - 2;
  std::vector<BatchPtr> held;
  const std::uint64_t ticks = group.ticks_until_view_change(20 * timeout, [&](std::uint64_t tick) {
    const std::uint64_t at = tick % pause;
    if (at == pause - 1) {
      for (const BatchPtr& batch : std::exchange(held, {})) group.decide(batch);
    } else if (at % 15 == 0) {
      const RequestPtr small = rig.request(7, tick + 1), large = rig.request(8, tick + 1, std::string(9000, 'x'));
      rig.submit(small);
      held.push_back(make_batch(AgreedTime(rig.now_us), {small, large}));
      if (at > 0) rig.step(rig.pre_prepare(0, group.slots + held.size(), held.back()));
    }
  });
  BOOST_TEST(ticks < 10 * timeout);
}

// The primary proposes waiting requests at once, but some slots ahead. It slowly fills the gap with old requests.
BOOST_AUTO_TEST_CASE(what_waits_behind_a_gap_is_not_proposed) {
  LoadedGroup group;
  EngineRig& rig = group.rig;
  const std::uint64_t timeout = rig.config.view_change_timeout_ticks, ahead = 6, pause = timeout / 10;
  std::uint64_t number = 0;
  BatchPtr waits;
  const std::uint64_t ticks = group.ticks_until_view_change(20 * timeout, [&](std::uint64_t tick) {
    if (tick % pause != 0) return;
    if (tick / pause % ahead == 0) {
      if (waits != nullptr) group.decide(waits);
      const RequestPtr request = rig.request(7, ++number);
      rig.submit(request);
      waits = make_batch(AgreedTime(rig.now_us), {request});
      rig.step(rig.pre_prepare(0, group.slots + ahead, waits));
    } else {
      group.decide(group.load(1));
    }
  });
  BOOST_TEST(ticks < 3 * timeout);
}

// The primary sends this backup a proposal at once, with a time that only the others accept, much later.
BOOST_AUTO_TEST_CASE(a_proposal_whose_time_is_refused_counts_as_missing) {
  for (const bool is_refused : {false, true}) {
    EngineRig rig(1);
    const std::uint64_t timeout = rig.config.view_change_timeout_ticks;
    const std::uint64_t time = rig.now_us + (is_refused ? 2 * rig.config.max_clock_skew_us : 0);
    for (std::uint64_t n = 1; n <= 12 && rig.sent_of<ViewChange>().empty(); ++n) {
      const BatchPtr batch = make_batch(AgreedTime(time), {rig.request(7, n)});
      rig.step(rig.pre_prepare(0, n, batch));
      rig.tick(timeout / 3);
      rig.decide(0, n, batch);
    }
    BOOST_TEST(rig.sent_of<ViewChange>().size() == (is_refused ? 1u : 0u));
  }
}

// The proposals come in pairs, the later one first.
BOOST_AUTO_TEST_CASE(a_primary_that_swaps_its_proposals_is_still_monitored) {
  LoadedGroup group;
  EngineRig& rig = group.rig;
  rig.submit(rig.request(7, 1));
  const std::uint64_t ticks = group.ticks_until_view_change(400, [&](std::uint64_t tick) {
    if (tick % 10 == 0) {
      const BatchPtr first = group.load(group.slots + 1), second = group.load(group.slots + 2);
      rig.step(rig.pre_prepare(0, group.slots + 2, second));
      rig.step(rig.pre_prepare(0, group.slots + 1, first));
      group.decide(first);
      group.decide(second);
    }
  });
  BOOST_TEST(ticks < rig.config.view_change_timeout_ticks * 3 / 4);
}

// Throughput is half the usual, a request always waits, and every second slot arrives already decided.
BOOST_AUTO_TEST_CASE(a_backup_that_is_fed_leaves_nobody) {
  LoadedGroup group;
  EngineRig& rig = group.rig;
  RequestPtr waiting;
  for (std::uint64_t ticks = 0; ticks < 2000; ++ticks) {
    if (ticks % 20 == 0) {
      if (waiting != nullptr) group.decide(group.load(group.slots + 1, waiting), group.slots % 2 == 0);
      waiting = rig.request(7, ticks + 1);
      rig.submit(waiting);
    }
    rig.tick();
  }
  BOOST_TEST(!group.has_started_view_change());
}

// A primary can force any backup to be fed with decided slots. That must not protect the primary.
BOOST_AUTO_TEST_CASE(a_primary_that_feeds_its_backups_is_left_all_the_same) {
  LoadedGroup group;
  EngineRig& rig = group.rig;
  rig.submit(rig.request(7, 1));
  const std::uint64_t ticks = group.ticks_until_view_change(1000, [&](std::uint64_t tick) {
    if (tick % 10 == 0) {
      const BatchPtr batch = group.load(group.slots + 1);
      rig.step(rig.pre_prepare(0, group.slots + 1, batch));
      group.decide(batch, true);
    }
    // Give the client a turn now and then, so that no request is late.
    if (tick % 150 == 149) {
      group.decide(group.load(group.slots + 1, rig.request(7, tick / 150 + 1)));
      rig.submit(rig.request(7, tick / 150 + 2));
    }
  });
  BOOST_TEST(ticks < 3 * rig.config.view_change_timeout_ticks);
}

// Short moments in which no request waits must not protect such a primary either.
BOOST_AUTO_TEST_CASE(a_primary_that_feeds_its_backups_again_and_again_is_left) {
  LoadedGroup group;
  EngineRig& rig = group.rig;
  const std::uint64_t timeout = rig.config.view_change_timeout_ticks;
  std::uint64_t number = 0;
  const std::uint64_t ticks = group.ticks_until_view_change(10 * timeout, [&](std::uint64_t tick) {
    if (tick % 150 == 1) rig.submit(rig.request(7, ++number));
    if (tick % 150 == 0 && number > 0) group.decide(make_batch(AgreedTime(rig.now_us), {rig.request(7, number)}), true);
    else if (tick % 10 == 5) group.decide(group.load(1), true);
  });
  BOOST_TEST(ticks < 5 * timeout);
}

// The primary is also replaced if it feeds its backups only half of the time, and serves nobody meanwhile.
BOOST_AUTO_TEST_CASE(a_primary_that_feeds_its_backups_by_turns_is_left) {
  LoadedGroup group;
  EngineRig& rig = group.rig;
  const std::uint64_t timeout = rig.config.view_change_timeout_ticks, fed = timeout * 7 / 8, turn = 2 * timeout;
  std::uint64_t number = 0;
  const std::uint64_t ticks = group.ticks_until_view_change(20 * timeout, [&](std::uint64_t tick) {
    const std::uint64_t at = tick % turn;
    if (at == 0) rig.submit(rig.request(7, ++number));
    if (at < fed && at % 10 == 5) group.decide(group.load(1), true);
    if (at == fed) group.decide(make_batch(AgreedTime(rig.now_us), {rig.request(7, number)}));
  });
  BOOST_TEST(ticks < 5 * timeout);
}

// Only the votes are missing, whether the request or its proposal came first.
BOOST_AUTO_TEST_CASE(a_request_in_a_proposal_does_not_wait_for_the_primary) {
  for (const bool proposal_first : {false, true}) {
    LoadedGroup group;
    EngineRig& rig = group.rig;
    const RequestPtr request = rig.request(7, 1);
    if (!proposal_first) rig.submit(request);
    rig.step(rig.pre_prepare(0, group.slots + 1, make_batch(AgreedTime(EngineRig::kNowUs), {request})));
    if (proposal_first) rig.submit(request);
    rig.tick(rig.config.view_change_timeout_ticks - 1);
    BOOST_TEST(!group.has_started_view_change());
    rig.tick();
    BOOST_TEST(group.has_started_view_change());
  }
}

BOOST_AUTO_TEST_CASE(a_primary_is_not_left_early_for_what_it_cannot_help) {
  // The primary's window is full: the next checkpoint is not stable.
  EngineRig full(1);
  const std::uint64_t timeout = full.config.view_change_timeout_ticks;
  for (std::uint64_t n = 1; n <= full.config.log_window - full.config.checkpoint_interval; ++n) {
    full.decide(0, n, full.batch(n));
  }
  full.submit(full.request(7, 1));
  full.tick(timeout - 1);
  BOOST_TEST(full.sent_of<ViewChange>().empty());

  // Demand comes and goes, and each request is proposed in time.
  EngineRig calm(1);
  for (std::uint64_t n = 1; n <= 20; ++n) {
    calm.submit(calm.request(7, n));
    calm.tick(timeout / 4 - 2);
    calm.decide(0, n, make_batch(AgreedTime(EngineRig::kNowUs), {calm.request(7, n)}));
    calm.tick(timeout);
  }
  BOOST_TEST(calm.sent_of<ViewChange>().empty());
}

BOOST_AUTO_TEST_SUITE_END()

}  // namespace
