// The model of who may change what must object to wrong results of the machine, and to nothing else.
#include "replica/audit/models/permissions.hpp"
#include "booking/limits.hpp"
#include "booking/results.hpp"

#include <boost/test/unit_test.hpp>

namespace breakwater::audit::permissions_test {
namespace {

using booking::BookingView;

constexpr PermissionModel::Caller kOperator{ClientId(0), ClientRole::operator_role},
    kWriter{ClientId(5), ClientRole::writer}, kOther{ClientId(6), ClientRole::writer},
    kCoordinator{ClientId(1), ClientRole::coordinator};
const booking::Target kTarget{"V", "S", std::nullopt};

struct Fixture {
  PermissionModel permissions{booking::hold_settings(10, 1)};

  bool objects(const PermissionModel::Caller& caller, const booking::Command& command,
               decltype(booking::Result::view) view) {
    return permissions.note(caller, command, booking::accepted(std::move(view))).has_value();
  }
  bool objects_to_hold(const PermissionModel::Caller& caller, booking::BookingNumber number, std::uint64_t until_us) {
    return objects(caller, booking::Hold{kTarget, number, 1}, BookingView{number, "V", "S", {}, until_us});
  }
  bool objects_to_change(const PermissionModel::Caller& caller, const booking::Command& command) {
    return objects(caller, command, BookingView{1, "V", "S", {}, {}});
  }
};

BOOST_AUTO_TEST_SUITE(permissions)

BOOST_AUTO_TEST_CASE(a_booking_changed_by_another) {
  Fixture fixture;
  BOOST_TEST(!fixture.objects_to_change(kWriter, booking::Reserve{kTarget, 1}));
  BOOST_TEST(!fixture.objects_to_change(kWriter, booking::Confirm{1}));
  BOOST_TEST(!fixture.objects_to_change(kOperator, booking::Confirm{1}));
  BOOST_TEST(!fixture.objects_to_change(kOther, booking::Show{{}, {}, 1}));
  BOOST_TEST(fixture.objects_to_change(kOther, booking::Confirm{1}));
  BOOST_TEST(fixture.objects_to_change(kCoordinator, booking::Cancel{1}));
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
