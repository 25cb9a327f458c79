// The model of who may change what must object to wrong results of the machine, and to nothing else.
#include "replica/audit/models/rights.hpp"

#include <boost/test/unit_test.hpp>

namespace breakwater::audit::rights_test {
namespace {

using booking::BookingView;

constexpr Rights::Asker kOperator{ClientId(0), ClientRole::operator_role}, kDesk{ClientId(5), ClientRole::desk},
    kOther{ClientId(6), ClientRole::desk}, kCoordinator{ClientId(1), ClientRole::coordinator};
const booking::Target kTarget{"V", "S", std::nullopt};

struct Story {
  Rights rights{ServiceRules{10, 1}};

  bool objects(const Rights::Asker& asker, const booking::Command& command, decltype(booking::Result::view) view) {
    return rights.note(asker, command, booking::accepted(std::move(view))).has_value();
  }
  bool objects_to_hold(const Rights::Asker& asker, booking::BookingNumber number, std::uint64_t until_us) {
    return objects(asker, booking::Hold{kTarget, number, 1}, BookingView{number, "V", "S", {}, until_us});
  }
  bool objects_to_change(const Rights::Asker& asker, const booking::Command& command) {
    return objects(asker, command, BookingView{1, "V", "S", {}, {}});
  }
};

BOOST_AUTO_TEST_SUITE(rights)

BOOST_AUTO_TEST_CASE(a_booking_changed_by_another) {
  Story story;
  BOOST_TEST(!story.objects_to_change(kDesk, booking::Reserve{kTarget, 1}));
  BOOST_TEST(!story.objects_to_change(kDesk, booking::Confirm{1}));
  BOOST_TEST(!story.objects_to_change(kOperator, booking::Confirm{1}));
  BOOST_TEST(!story.objects_to_change(kOther, booking::Show{{}, {}, 1}));
  BOOST_TEST(story.objects_to_change(kOther, booking::Confirm{1}));
  BOOST_TEST(story.objects_to_change(kCoordinator, booking::Cancel{1}));
}

BOOST_AUTO_TEST_CASE(holds_beyond_the_limits) {
  Story story;
  BOOST_TEST(!story.objects_to_hold(kDesk, 1, 10'000'000));
  BOOST_TEST(!story.objects_to_hold(kOther, 2, 10'000'000));
  BOOST_TEST(story.objects_to_hold(kDesk, 3, 10'000'000));
  BOOST_TEST(story.objects_to_hold(kCoordinator, 4, 10'000'001));
  Story later;
  BOOST_TEST(!later.objects_to_hold(kDesk, 1, 5));
  later.rights.at_time(AgreedTime(5));
  BOOST_TEST(!later.objects_to_hold(kDesk, 2, 6));
}

BOOST_AUTO_TEST_CASE(a_desk_that_bars_others) {
  Story story;
  BOOST_TEST(story.objects(kDesk, booking::BumpEpoch{0}, booking::EpochView{1}));
  BOOST_TEST(story.objects(kDesk, booking::Release{"J", 1}, booking::JobView{"J", 1, {}}));
  BOOST_TEST(!story.objects(kCoordinator, booking::BumpEpoch{0}, booking::EpochView{1}));
  BOOST_TEST(!story.objects(kDesk, booking::CheckFence{"J", 1}, booking::JobView{"J", 1, {}}));
  BOOST_TEST(!story.objects(kDesk, booking::ShowEpoch{}, booking::EpochView{1}));
  BOOST_TEST(!story.rights.note(kDesk, booking::BumpEpoch{0}, booking::refused(booking::Reason::not_permitted)));
}

BOOST_AUTO_TEST_SUITE_END()

}  // namespace
}  // namespace breakwater::audit::rights_test
