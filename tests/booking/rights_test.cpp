// Who may do what to whose bookings, how much a client may hold, and who may bar others from writing.
#include <boost/test/data/monomorphic.hpp>
#include <boost/test/data/test_case.hpp>
#include <boost/test/unit_test.hpp>

#include "booking/booking_machine.hpp"
#include "tests/support/assertions.hpp"
#include "tests/support/occupied_suites.hpp"

namespace breakwater::booking::booking_rights_test {
namespace {

constexpr std::uint64_t kSecond = 1'000'000;  // agreed time counts microseconds

struct Client {
  std::uint32_t id;
  ClientRole role;
};
constexpr Client kOperator{0, ClientRole::operator_role};
constexpr Client kCoordinator{1, ClientRole::coordinator};
constexpr Client kOwner{2, ClientRole::writer};
constexpr Client kOther{3, ClientRole::writer};

// V has C-1 to C-9. The owner has booking 1 reserved, 2 confirmed, 3 held for ten seconds.
struct Group {
  Group() {
    execute(kOperator, Open{"V", "C", 9, {}});
    execute(kOwner, Reserve{any(), "1"});
    execute(kOwner, Reserve{any(), "2"});
    execute(kOwner, Confirm{"2"});
    BOOST_REQUIRE(execute(kOwner, Hold{any(), "3", 10}) == "accepted");
  }
  static Target any() { return {{"V"}, std::nullopt, "C"}; }
  CommandContext context_of(const Client& client) const {
    return {ClientId(client.id), client.role, AgreedTime(now_us), kMaxExtraWork, settings};
  }
  std::string execute(const Client& client, const Command& command) {
    const Result result = decode_result(machine.apply(encode(command), context_of(client)).result).value();
    return result.accepted ? "accepted" : std::string(name_of(result.reason));
  }

  BookingMachine machine;
  std::uint64_t now_us = 1000 * kSecond;
  ServiceSettings settings;
};

BOOST_AUTO_TEST_SUITE(booking_rights)

BOOST_DATA_TEST_CASE(nobody_else_changes_a_booking, boost::unit_test::data::xrange(1u, 4u), number) {
  for (const Command& command : {Command(Confirm{std::to_string(number)}), Command(Cancel{std::to_string(number)})}) {
    for (const Client& non_owner : {kOther, kCoordinator}) {
      Group group;
      const auto before = occupied_suites(group.machine).size();
      BOOST_TEST(group.execute(non_owner, command) == "not_permitted");
      BOOST_TEST(occupied_suites(group.machine).size() == before);
    }
    for (const Client& permitted : {kOwner, kOperator}) BOOST_TEST(Group().execute(permitted, command) == "accepted");
  }
}

// This reason comes before all others, including a stale guard and an expired hold.
BOOST_AUTO_TEST_CASE(not_permitted_comes_first) {
  Group group;
  BOOST_TEST(group.execute(kOther, Cancel{"1", {std::nullopt, 7}}) == "not_permitted");
  BOOST_TEST(group.execute(kOwner, Cancel{"1", {std::nullopt, 7}}) == "stale_epoch");
  group.now_us += 10 * kSecond;
  BOOST_TEST(group.execute(kOther, Confirm{"3"}) == "not_permitted");
  BOOST_TEST(group.execute(kOwner, Confirm{"3"}) == "hold_expired");
  BOOST_TEST(group.execute(kOther, Confirm{"9"}) == "unknown_booking");
}

// Booking ids are cluster-wide. The client that uses a free number owns the new booking.
BOOST_AUTO_TEST_CASE(a_number_that_is_free_again_is_anybodys) {
  Group group;
  BOOST_TEST(group.execute(kOther, Reserve{Group::any(), "1"}) == "booking_exists");
  group.execute(kOwner, Cancel{"1"});
  group.now_us += 10 * kSecond;  // the hold of booking 3 expires
  for (const std::uint64_t number : {1u, 3u}) {
    BOOST_TEST(group.execute(kOther, Reserve{Group::any(), std::to_string(number)}) == "accepted");
    BOOST_TEST(group.execute(kOwner, Cancel{std::to_string(number)}) == "not_permitted");
  }
}

BOOST_AUTO_TEST_CASE(an_operator_leaves_the_booking_to_its_owner) {
  Group group;
  BOOST_TEST(group.execute(kOperator, Confirm{"1"}) == "accepted");
  BOOST_TEST(group.execute(kOther, Cancel{"1"}) == "not_permitted");
  BOOST_TEST(group.execute(kOwner, Cancel{"1"}) == "accepted");
}

BOOST_AUTO_TEST_CASE(an_owner_survives_a_checkpoint) {
  Group group, restored;
  restored.machine.clear();
  for (const Bytes& key : group.machine.take_changed()) {
    BOOST_REQUIRE(restored.machine.load_leaf(key, group.machine.leaf(key).value()));
  }
  BOOST_REQUIRE(restored.machine.finish_loading());
  restored.settings.set(kMaxHoldsPerClient, 1);
  BOOST_TEST(restored.execute(kOwner, Hold{Group::any(), "4", 10}) == "too_many_holds");
  BOOST_TEST(restored.execute(kOther, Cancel{"3"}) == "not_permitted");
  BOOST_TEST(restored.execute(kOwner, Cancel{"3"}) == "accepted");
  BOOST_TEST(restored.execute(kOwner, Hold{Group::any(), "4", 10}) == "accepted");
}

BOOST_AUTO_TEST_CASE(at_its_capacity_a_group_refuses_only_new_suites) {
  Group group;
  const std::uint64_t before = group.machine.inventory().suites();
  group.settings.set(kMaxSuites, before + 10);
  BOOST_TEST(group.execute(kOperator, Open{"W", "C", 11, {}}) == "capacity_reached");
  BOOST_TEST(group.execute(kOperator, Open{"W", "C", 9, {}}) == "accepted");
  BOOST_TEST(group.execute(kOperator, Extend{"W", "C", 11, {}}) == "capacity_reached");
  BOOST_TEST(group.execute(kOperator, Extend{"W", "C", 10, {}}) == "accepted");
  BOOST_TEST(group.machine.capacity_used_percent(group.settings) == 100u);
  BOOST_TEST(group.execute(kOperator, Extend{"W", "C", 10, {}}) == "accepted");  // a repetition adds nothing
  BOOST_TEST(group.execute(kOperator, Open{"X", "C", 1, {}}) == "capacity_reached");
  BOOST_TEST(group.execute(kOwner, Reserve{{{"W"}, std::nullopt, "C"}, "9"}) == "accepted");
  BOOST_TEST(group.execute(kOperator, CloseVoyage{"W"}) == "accepted");
  BOOST_TEST(group.execute(kOperator, Open{"X", "C", 10, {}}) == "accepted");
}

BOOST_AUTO_TEST_CASE(a_client_has_so_many_holds_at_a_time) {
  Group group;
  group.settings.set(kMaxHoldsPerClient, 2);
  BOOST_TEST(group.execute(kOwner, Hold{Group::any(), "4", 10}) == "accepted");
  BOOST_TEST(group.execute(kOwner, Hold{Group::any(), "5", 10}) == "too_many_holds");
  BOOST_TEST(group.execute(kOwner, Reserve{Group::any(), "5"}) == "accepted");  // a reservation is not a hold
  BOOST_TEST(group.execute(kOther, Hold{Group::any(), "6", 10}) == "accepted");
  // A hold no longer counts once it is confirmed, cancelled or expired.
  BOOST_TEST(group.execute(kOwner, Confirm{"4"}) == "accepted");
  BOOST_TEST(group.execute(kOwner, Hold{Group::any(), "7", 10}) == "accepted");
  BOOST_TEST(group.execute(kOwner, Hold{Group::any(), "8", 10}) == "too_many_holds");
  BOOST_TEST(group.execute(kOwner, Cancel{"7"}) == "accepted");
  BOOST_TEST(group.execute(kOwner, Hold{Group::any(), "8", 20}) == "accepted");
  group.now_us += 10 * kSecond;
  BOOST_TEST(group.execute(kOwner, Hold{Group::any(), "9", 10}) == "accepted");
  BOOST_TEST(group.execute(kOwner, Hold{Group::any(), "10", 10}) == "too_many_holds");
}

BOOST_AUTO_TEST_CASE(a_hold_lasts_no_longer_than_the_group_allows) {
  Group group;
  group.settings.set(kMaxHoldSeconds, 60);
  BOOST_TEST(group.execute(kOwner, Hold{Group::any(), "4", 61}) == "malformed");
  BOOST_TEST(group.execute(kOwner, Hold{Group::any(), "4", 60}) == "accepted");
}

BOOST_AUTO_TEST_CASE(a_desk_bars_nobody_from_writing) {
  Group group;
  BOOST_REQUIRE(group.execute(kCoordinator, Acquire{"J", "A", 60}) == "accepted");
  const Command barring[] = {Acquire{"K", "B", 60}, Renew{"J", 1, 60}, Release{"J", 1}, AssignShard{"H", "B", 0},
                             BumpEpoch{0}};
  for (const Command& command : barring) BOOST_TEST(group.execute(kOther, command) == "not_permitted");
  // A desk may write under another client's lease, and may query.
  BOOST_TEST(group.execute(kOther, Reserve{Group::any(), "9", {Fence{"J", 1}, 0}}) == "accepted");
  for (const Command& asking : {Command(CheckFence{"J", 1}), Command(ShowJob{"J"}), Command(ShowEpoch{})}) {
    BOOST_TEST(group.execute(kOther, asking) == "accepted");
  }
  for (const Command& command : barring) BOOST_TEST(group.execute(kCoordinator, command) == "accepted");
  BOOST_TEST(group.execute(kOperator, BumpEpoch{1}) == "accepted");
  BOOST_TEST(group.execute(kCoordinator, Open{"W", "C", 1, {}}) == "not_permitted");
}

BOOST_AUTO_TEST_SUITE_END()

}  // namespace
}  // namespace breakwater::booking::booking_rights_test
