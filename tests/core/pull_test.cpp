// Whom a replica that is behind asks, for how much, and how long it waits.
#include "core/engine/pull.hpp"

#include <boost/test/unit_test.hpp>
#include <functional>

#include "tests/support/assertions.hpp"

namespace breakwater::pull_test {
namespace {

const std::vector<ReplicaId> kDonors = {ReplicaId(0), ReplicaId(1), ReplicaId(2)};

struct Answer {
  std::uint64_t ticks;
  std::size_t bytes;
};
struct Totals {
  std::size_t bytes = 0;
  std::uint64_t longest_stall = 0, timeouts = 0;
  std::uint32_t last_window = 0;
};

Totals pull_for(std::uint64_t ticks, const std::function<Answer(ReplicaId, std::uint32_t window, const Pull&)>& donor) {
  Pull pull;
  Totals totals;
  std::multimap<std::uint64_t, std::tuple<ReplicaId, std::uint64_t, std::size_t>> under_way;
  for (std::uint64_t now = 1, answered_at = 0; now <= ticks; ++now) {
    pull.tick();
    while (const auto arrived = under_way.extract(now)) {
      const auto [from, number, bytes] = arrived.mapped();
      pull.received(from, bytes);
      BOOST_REQUIRE(pull.answered(from, number));
      totals.bytes += bytes;
      totals.longest_stall = std::max(totals.longest_stall, now - std::exchange(answered_at, now));
    }
    const std::optional<ReplicaId> chosen = pull.choose(kDonors);
    if (!chosen) continue;
    totals.timeouts += under_way.empty() ? 0 : 1;
    totals.last_window = pull.ask(*chosen, now);
    const Answer answer = donor(*chosen, totals.last_window, pull);
    under_way.emplace(now + answer.ticks, std::tuple(*chosen, now, answer.bytes));
  }
  return totals;
}

BOOST_AUTO_TEST_SUITE(pull)

BOOST_AUTO_TEST_CASE(the_window_follows_the_bandwidth_and_not_the_distance) {
  const auto window_at = [](std::uint64_t round_trip, std::uint64_t bytes_per_tick) {
    const Totals totals = pull_for(2000, [&](ReplicaId, std::uint32_t window, const Pull&) {
      return Answer{round_trip + window / bytes_per_tick, window};
    });
    BOOST_TEST(totals.timeouts == 0u);
    return totals.last_window;
  };
  BOOST_TEST(window_at(1, 1'000'000) == kMaxWindowBytes);
  BOOST_TEST(window_at(30, 1'000'000) == kMaxWindowBytes);
  BOOST_TEST(window_at(1, 1250) <= 32u * 1024);
}

BOOST_AUTO_TEST_CASE(the_timeout_adapts_to_items_that_take_long) {
  const Totals totals = pull_for(100'000, [](ReplicaId, std::uint32_t, const Pull&) { return Answer{2000, 250'000}; });
  BOOST_TEST(totals.timeouts <= 2 * kDonors.size());
  BOOST_TEST(totals.bytes >= 45u * 250'000);
}

BOOST_AUTO_TEST_CASE(a_lying_donor_wastes_only_its_share_of_the_time) {
  constexpr std::uint64_t kTicks = 5000;
  const std::function<Answer(const Pull&)> liars[] = {
      [](const Pull&) { return Answer{2 * kTicks, 0}; },
      [](const Pull&) { return Answer{1, 1}; },
      [](const Pull& pull) { return Answer{pull.timeout_ticks() - 1, 1}; },
      [](const Pull& pull) { return Answer{10 * pull.timeout_ticks(), 1}; },
  };
  for (const auto& liar : liars) {
    const Totals totals = pull_for(kTicks, [&](ReplicaId id, std::uint32_t window, const Pull& pull) {
      return id == ReplicaId(1) ? liar(pull) : Answer{1, window};
    });
    BOOST_TEST(totals.bytes >= kTicks * kMaxWindowBytes * 6 / 10);
    BOOST_TEST(totals.longest_stall <= Pull::kMinTimeoutTicks + 1);
  }
}

BOOST_AUTO_TEST_CASE(a_liar_that_was_the_only_donor_so_far_cannot_make_the_receiver_wait) {
  Pull pull;
  const ReplicaId liar(0);
  for (const ReplicaId id : kDonors) pull.answered(id, 0);  // all have sent a status
  pull.ask(liar, 1);
  for (int tick = 0; tick < 10'000; ++tick) pull.tick();
  pull.received(liar, 1);
  pull.answered(liar, 1);
  pull.ask(liar, 2);
  for (std::uint64_t tick = 0; tick < Pull::kMinTimeoutTicks; ++tick) pull.tick();
  BOOST_TEST(pull.choose(kDonors) == ReplicaId(1));
}

BOOST_AUTO_TEST_CASE(a_donor_is_asked_again_only_when_a_later_answer_shows_the_loss) {
  Pull pull;
  const ReplicaId only(0);
  pull.ask(only, 5);
  for (int tick = 0; tick < 10'000; ++tick) pull.tick();
  BOOST_TEST(pull.answered(only, 4));
  BOOST_TEST(!pull.choose({only}));
  BOOST_TEST(pull.poll(only, 6, 100));
  BOOST_TEST(pull.answered(only, 6));
  BOOST_TEST(!pull.answered(only, 6));
  BOOST_TEST(pull.choose({only}).has_value());
  BOOST_TEST(pull.timeout_ticks() == Pull::kMinTimeoutTicks);  // a lost answer measures nothing
}

// Returns the bytes that a peer gets in ten seconds, if it asks for 64 KiB whenever its quota allows.
std::size_t given_in_ten_seconds(const std::function<void(DonorQuota&, ReplicaId, std::size_t bytes)>& note) {
  constexpr std::size_t kAnswer = 64 * 1024;
  const ReplicaId peer(1);
  DonorQuota quota;
  std::size_t given = 0;
  for (int tick = 0; tick < 1000; ++tick, quota.tick()) {
    for (; quota.allows(peer); given += kAnswer) {
      quota.charge(peer, kAnswer);
      note(quota, peer, kAnswer);
    }
  }
  return given;
}

BOOST_AUTO_TEST_CASE(a_donor_gives_new_slots_at_the_full_rate_and_old_ones_slowly) {
  constexpr std::size_t kFull = 1000 * DonorQuota::kBytesPerTick;
  for (const bool repeats : {false, true}) {
    std::uint64_t slot = 0;
    const std::size_t given = given_in_ten_seconds([&](DonorQuota& quota, ReplicaId peer, std::size_t bytes) {
      quota.note_slot(peer, SequenceNumber(1 + (repeats ? ++slot % 10 : ++slot)), bytes);
    });
    if (repeats) BOOST_TEST(given < kFull / 8);
    else BOOST_TEST(given == kFull);
  }
}

BOOST_AUTO_TEST_CASE(only_a_surcharge_overdraws_a_peer) {
  const ReplicaId peer(1);
  DonorQuota quota;
  quota.charge(peer, DonorQuota::kBytesPerTick + 3 * kMaxWindowBytes);  // the most that one answer reads and sends
  BOOST_TEST(!quota.is_overdrawn(peer));
  quota.add_repeat_surcharge(peer, kMaxWindowBytes);
  BOOST_TEST(quota.is_overdrawn(peer));
}

BOOST_AUTO_TEST_CASE(a_new_owner_of_an_id_begins_anew_at_the_full_rate) {
  const ReplicaId peer(1);
  DonorQuota quota;
  for (int owner = 0; owner < 2; ++owner) {
    for (std::uint64_t slot = 1; slot <= 100; ++slot) quota.note_slot(peer, SequenceNumber(slot), 100'000);
    BOOST_TEST(quota.allows(peer));
    for (int tick = 0; tick < 1000; ++tick) quota.tick();
  }
}

BOOST_AUTO_TEST_CASE(a_donor_gives_its_state_at_the_full_rate_only_a_few_times) {
  constexpr std::size_t kFull = 1000 * DonorQuota::kBytesPerTick;
  const auto given_of = [](std::uint64_t state_bytes) {
    return given_in_ten_seconds(
        [&](DonorQuota& quota, ReplicaId peer, std::size_t bytes) { quota.note_state(peer, bytes, state_bytes); });
  };
  BOOST_TEST(given_of(kFull / 4) == kFull);
  BOOST_TEST(given_of(1 << 20) < kFull / 4);
}

BOOST_AUTO_TEST_SUITE_END()

}  // namespace
}  // namespace breakwater::pull_test
