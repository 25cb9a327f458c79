// The model of who may change what must object to wrong results of the machine, and to nothing else.
#include "audit/models/permissions.hpp"
#include "booking/limits.hpp"
#include "booking/results.hpp"

#include <boost/test/unit_test.hpp>

#include "tests/support/assertions.hpp"

namespace breakwater::audit::permissions_test {
namespace {

using booking::BookingView;

constexpr PermissionModel::Caller kOperator{ClientId(0), ClientRole::operator_role},
    kWriter{ClientId(5), ClientRole::writer}, kOther{ClientId(6), ClientRole::writer},
    kCoordinator{ClientId(1), ClientRole::coordinator};
const booking::Target kTarget{{"V"}, "S", std::nullopt};

BookingView view_of(const std::string& id, ClientId owner, std::optional<std::uint64_t> until_us = {}) {
  return {id, {"V"}, "S", "C", owner, booking::SuiteState::reserved, until_us};
}

struct Fixture {
  PermissionModel permissions{booking::hold_settings(10, 1)};

  bool objects(const PermissionModel::Caller& caller, const booking::Command& command,
               decltype(booking::Result::view) view) {
    return permissions.note(caller, command, booking::accepted(std::move(view))).has_value();
  }
  bool objects_to_hold(const PermissionModel::Caller& caller, int number, std::uint64_t until_us) {
    const std::string id = std::to_string(number);
    return objects(caller, booking::Hold{kTarget, id, 1}, view_of(id, caller.client, until_us));
  }
  bool objects_to_change(const PermissionModel::Caller& caller, const booking::Command& command) {
    return objects(caller, command, view_of("1", kWriter.client));
  }
};

BOOST_AUTO_TEST_SUITE(permissions)

BOOST_AUTO_TEST_CASE(a_booking_changed_by_another) {
  Fixture fixture;
  BOOST_TEST(!fixture.objects_to_change(kWriter, booking::Reserve{kTarget, "1"}));
  BOOST_TEST(!fixture.objects_to_change(kWriter, booking::Confirm{"1"}));
  BOOST_TEST(!fixture.objects_to_change(kOperator, booking::Confirm{"1"}));
  BOOST_TEST(!fixture.objects_to_change(kOther, booking::Show{{}, {}, "1"}));
  BOOST_TEST(fixture.objects_to_change(kOther, booking::Confirm{"1"}));
  BOOST_TEST(fixture.objects_to_change(kCoordinator, booking::Cancel{"1"}));
}

BOOST_AUTO_TEST_CASE(holds_beyond_the_limits) {
  Fixture fixture;
  BOOST_TEST(!fixture.objects_to_hold(kWriter, 1, 10'000'000));
  BOOST_TEST(!fixture.objects_to_hold(kOther, 2, 10'000'000));
  BOOST_TEST(fixture.objects_to_hold(kWriter, 3, 10'000'000));
  BOOST_TEST(fixture.objects_to_hold(kCoordinator, 4, 10'000'001));
  Fixture later;
  BOOST_TEST(!later.objects_to_hold(kWriter, 1, 5));
  later.permissions.at_time(AgreedTime(5));
  BOOST_TEST(!later.objects_to_hold(kWriter, 2, 6));
}

BOOST_AUTO_TEST_CASE(only_a_hold_is_prolonged_and_never_shortened) {
  Fixture fixture;
  const auto objects = [&](const PermissionModel::Caller& caller, const char* id, std::uint64_t until_us) {
    return fixture.objects(caller, booking::Prolong{id, 1}, view_of(id, kWriter.client, until_us));
  };
  fixture.objects_to_change(kWriter, booking::Reserve{kTarget, "1"});
  fixture.objects_to_hold(kWriter, 2, 5);
  BOOST_TEST(!objects(kWriter, "2", 7));
  BOOST_TEST(objects(kWriter, "2", 6));
  BOOST_TEST(objects(kOther, "2", 8));
  BOOST_TEST(objects(kWriter, "2", 10'000'001));
  BOOST_TEST(objects(kWriter, "1", 7));
}

BOOST_AUTO_TEST_CASE(a_result_shows_what_was_asked_for_and_its_true_owner) {
  Fixture fixture;
  BOOST_TEST(fixture.objects_to_change(kOther, booking::Reserve{kTarget, "1"}));
  BOOST_TEST(fixture.objects_to_change(kWriter, booking::Reserve{{{"V", "W"}, "S"}, "1"}));
  BOOST_TEST(fixture.objects_to_change(kWriter, booking::Reserve{{{"V"}, {}, "D"}, "1"}));
  BOOST_TEST(!fixture.objects_to_change(kWriter, booking::Reserve{{{"V"}, {}, "C"}, "1"}));
  BOOST_TEST(fixture.objects(kOperator, booking::Confirm{"1"}, view_of("1", kOperator.client)));
  const booking::Result exists{false, booking::Reason::booking_exists, view_of("1", kWriter.client)};
  BOOST_TEST(!fixture.permissions.note(kWriter, booking::Reserve{kTarget, "1"}, exists).has_value());
  BOOST_TEST(fixture.permissions.note(kOperator, booking::Reserve{kTarget, "1"}, exists).has_value());
  BOOST_TEST(fixture.permissions.note(kWriter, booking::Reserve{{{"V"}, "T"}, "1"}, exists).has_value());
}

BOOST_AUTO_TEST_CASE(a_tombstone_stops_a_guarded_booking_within_the_window) {
  Fixture fixture;
  const booking::Reserve guarded{kTarget, "1", {.unless_cancelled = true}};
  BOOST_TEST(!fixture.objects_to_change(kWriter, guarded));
  BOOST_TEST(!fixture.objects_to_change(kOperator, booking::Cancel{"1", {}, true}));
  BOOST_TEST(fixture.objects_to_change(kWriter, guarded));
  BOOST_TEST(!fixture.objects_to_change(kWriter, booking::Reserve{kTarget, "1"}));
  fixture.permissions.at_time(AgreedTime(kIdempotencyWindow.default_value * 1'000'000 + 1));
  BOOST_TEST(!fixture.objects_to_change(kWriter, guarded));
}

BOOST_AUTO_TEST_CASE(a_desk_that_bars_others) {
  Fixture fixture;
  BOOST_TEST(fixture.objects(kWriter, booking::BumpEpoch{0}, booking::EpochView{1}));
  BOOST_TEST(fixture.objects(kWriter, booking::Release{"J", 1}, booking::JobView{"J", 1, {}}));
  BOOST_TEST(!fixture.objects(kCoordinator, booking::BumpEpoch{0}, booking::EpochView{1}));
  BOOST_TEST(!fixture.objects(kWriter, booking::CheckFence{"J", 1}, booking::JobView{"J", 1, {}}));
  BOOST_TEST(!fixture.objects(kWriter, booking::ShowEpoch{}, booking::EpochView{1}));
  BOOST_TEST(
      !fixture.permissions.note(kWriter, booking::BumpEpoch{0}, booking::refused(booking::Reason::not_permitted)));
}

BOOST_AUTO_TEST_SUITE_END()

}  // namespace
}  // namespace breakwater::audit::permissions_test
