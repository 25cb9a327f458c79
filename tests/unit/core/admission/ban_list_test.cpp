// Which senders are ignored for a while.
#include "core/admission/ban_list.hpp"

#include <boost/test/unit_test.hpp>

namespace breakwater::ban_list_test {
namespace {

constexpr std::uint64_t kMs = 1'000'000;
constexpr std::uint64_t kStart = 3'600'000 * kMs;
// Commits enough faults to silence a principal with a clean record.
void offend(BanList& ban_list, const Principal& principal, std::uint64_t now) {
  for (std::uint32_t i = 0; i <= BanList::kToleratedFaults; ++i) ban_list.fault(principal, now);
}
const Principal kFlooder = Principal::of(ClientId(7)), kHonest = Principal::of(ClientId(8));

BOOST_AUTO_TEST_SUITE(ban_list)

BOOST_AUTO_TEST_CASE(bad_signatures_silence_their_channel_alone_and_for_a_while) {
  BanList ban_list;
  BOOST_TEST(!ban_list.is_banned(kFlooder, kStart));
  for (std::uint32_t i = 0; i < BanList::kToleratedFaults; ++i) ban_list.fault(kFlooder, kStart);
  BOOST_TEST(!ban_list.is_banned(kFlooder, kStart));  // what it says next may convict it
  ban_list.fault(kFlooder, kStart);
  BOOST_TEST(ban_list.is_banned(kFlooder, kStart));
  BOOST_TEST(!ban_list.is_banned(kHonest, kStart));
  BOOST_TEST(!ban_list.is_banned(Principal::of(ReplicaId(7)), kStart));
  BOOST_TEST(ban_list.is_banned(kFlooder, kStart + BanList::kFirst - 1));
  BOOST_TEST(!ban_list.is_banned(kFlooder, kStart + BanList::kFirst));
}

// A flood of bad signatures is checked a few dozen times an hour, whatever its rate.
BOOST_AUTO_TEST_CASE(a_flood_costs_ever_fewer_checks) {
  BanList ban_list;
  int checks = 0;
  for (std::uint64_t now = kStart; now < kStart + 60'000 * kMs; now += kMs) {
    if (ban_list.is_banned(kFlooder, now)) continue;
    ++checks;
    ban_list.fault(kFlooder, now);
  }
  BOOST_TEST(checks >= 6 + static_cast<int>(BanList::kToleratedFaults));
  BOOST_TEST(checks <= 16 + static_cast<int>(BanList::kToleratedFaults));
}

BOOST_AUTO_TEST_CASE(checks_that_were_under_way_make_it_no_longer) {
  BanList ban_list;
  for (int i = 0; i < 100; ++i) ban_list.fault(kFlooder, kStart);
  BOOST_TEST(!ban_list.is_banned(kFlooder, kStart + BanList::kFirst));
}

BOOST_AUTO_TEST_CASE(a_good_spell_makes_the_next_penalty_short_again) {
  BanList ban_list;
  std::uint64_t now = kStart;
  offend(ban_list, kFlooder, now);
  for (int i = 0; i < 12; ++i) {
    ban_list.fault(kFlooder, now);
    while (ban_list.is_banned(kFlooder, now)) now += 50 * kMs;
  }
  now += BanList::kLongest;
  offend(ban_list, kFlooder, now);
  BOOST_TEST(ban_list.is_banned(kFlooder, now));
  BOOST_TEST(!ban_list.is_banned(kFlooder, now + BanList::kFirst));
}

BOOST_AUTO_TEST_SUITE_END()

}  // namespace
}  // namespace breakwater::ban_list_test
