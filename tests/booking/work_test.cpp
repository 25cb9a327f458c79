// The counted cost of commands. Each request has a budget, and a single lookup has a constant cost.
#include <boost/test/unit_test.hpp>

#include "booking/booking_machine.hpp"
#include "booking/results.hpp"
#include "crypto/batch.hpp"
#include "replica/application.hpp"
#include "tests/support/assertions.hpp"

namespace breakwater::booking_work_test {
namespace {

using booking::Open;
using booking::Reason;
using booking::Show;

constexpr ClientId kOperator(0), kDesk(1);

// One replica's state. Each request gets its own slot.
struct Copy {
  static const Roster& roster() {
    static const Roster made = [] {
      Roster roster;
      roster.add_client(kOperator, {PublicKey{}, ClientRole::operator_role});
      roster.add_client(kDesk, {PublicKey{}, ClientRole::writer});
      return roster;
    }();
    return made;
  }
  struct Answer {
    std::vector<Reason> reasons;
    std::uint64_t work;
  };
  Answer ask(ClientId client, const std::vector<booking::Command>& commands) {
    ++slots;
    std::vector<Bytes> encoded;
    for (const booking::Command& command : commands) encoded.push_back(encode(command));
    const auto request =
        std::make_shared<const Request>(make_request(client, RequestNumber(slots), encode_commands(encoded), {}));
    const auto answers =
        application.apply({SequenceNumber(slots), ViewNumber(0), make_batch(AgreedTime(slots), {request}), false});
    Answer answer{{}, answers.at(0).work};
    for (const Bytes& result : answers.at(0).results.list())
      answer.reasons.push_back(booking::decode_result(result).value().reason);
    return answer;
  }
  // Opens the largest allowed voyage.
  void open_largest() {
    for (const std::string name : {"A", "B"}) {
      BOOST_REQUIRE(ask(kOperator, {Open{"V", name, booking::kMaxSuitesPerClass, {}}}).reasons[0] == Reason::none);
    }
  }

  booking::BookingMachine machine;
  Application application{machine, roster(), {}};
  std::uint64_t slots = 0;
};

const Show kWhole{"V", std::nullopt, std::nullopt};

BOOST_AUTO_TEST_SUITE(booking_work)

BOOST_AUTO_TEST_CASE(one_request_lists_two_pages) {
  Copy copy;
  copy.open_largest();
  const Copy::Answer often = copy.ask(kDesk, std::vector<booking::Command>(kMaxCommandsPerRequest, kWhole));
  BOOST_TEST(std::ranges::count(often.reasons, Reason::none) == 2);
  BOOST_TEST(std::ranges::count(often.reasons, Reason::too_much_at_once) == kMaxCommandsPerRequest - 2);
  BOOST_TEST(often.work == kMaxCommandsPerRequest * kWorkPerCommand + kMaxExtraWork);
}

// The pages end with a class, inside a class, and with the voyage. A suite is added before the cursor meanwhile.
BOOST_AUTO_TEST_CASE(the_pages_of_a_voyage_hold_each_suite_once) {
  Copy copy;
  std::vector<std::string> expected, listed;
  expected.emplace_back("A-1");  // the second pass has it
  for (const auto& [name, suites] : {std::pair("B", 1000u), {"C", 1500u}, {"D", 500u}}) {
    copy.ask(kOperator, {Open{"V", name, suites, {}}});
    for (std::uint32_t i = 1; i <= suites; ++i) expected.push_back(std::string(name) + "-" + std::to_string(i));
  }
  int questions = 0;
  const auto all = booking::show_all_pages(kWhole, [&](const Show& page) {
    if (++questions == 2) {
      copy.ask(kOperator, {Open{"V", "A", 1, {}}});
      return booking::decode_result(encode(booking::refused(Reason::too_much_at_once)));
    }
    return booking::decode_result(encode(copy.machine.show(page)));
  });
  for (const booking::SuiteView& suite : std::get<booking::VoyageView>(all.value().view).suites)
    listed.push_back(suite.suite);
  BOOST_TEST(listed == expected);
  BOOST_TEST(questions == 8);
  BOOST_TEST(copy.machine.show({"V", {}, {}, "E-1"}).reason == Reason::unknown_suite);
}

BOOST_AUTO_TEST_CASE(a_booking_that_moves_between_two_pages_is_listed_once) {
  for (int moment = 1; moment <= 6; ++moment) {
    for (const auto& [from, to] : {std::pair("C-1", "C-2000"), {"C-2000", "C-1"}}) {
      Copy copy;
      copy.ask(kOperator, {Open{"V", "C", 2000, {}}, booking::Reserve{{{"V"}, from}, "ada"}});
      int questions = 0;
      const auto all = booking::show_all_pages(kWhole, [&](const Show& page) {
        if (++questions == moment) copy.ask(kOperator, {booking::ChangeSuite{"ada", {}, to}});
        return std::optional(copy.machine.show(page));
      });
      const std::vector<booking::SuiteView>& suites = std::get<booking::VoyageView>(all.value().view).suites;
      BOOST_TEST(std::ranges::count(suites, "ada", &booking::SuiteView::booking) == 1, from << " at " << moment);
    }
  }
}

// Otherwise a hundred requests in the same slot would keep every replica busy for a second.
BOOST_AUTO_TEST_CASE(requests_of_a_desk_in_one_slot_share_a_budget) {
  Copy copy;
  copy.open_largest();
  const auto request = [&](ClientId client, std::uint64_t number) {
    return std::make_shared<const Request>(
        make_request(client, RequestNumber(number), encode_commands({encode(kWhole), encode(kWhole)}), {}));
  };
  const auto answers =
      copy.application.apply({SequenceNumber(copy.slots + 1), ViewNumber(0),
                              make_batch(AgreedTime(100), {request(kDesk, 100), request(kDesk, 101),
                                                           request(kOperator, 100), request(kOperator, 101)}),
                              false});
  std::vector<Reason> reasons;
  for (const auto& answer : answers)
    reasons.push_back(booking::decode_result(answer.results.views()[1]).value().reason);
  BOOST_TEST(reasons == (std::vector{Reason::none, Reason::too_much_at_once, Reason::none, Reason::none}));
  BOOST_TEST(copy.ask(kDesk, {kWhole}).reasons[0] == Reason::none);  // the next slot
}

// Commands without extra cost still run, however much the request has listed.
BOOST_AUTO_TEST_CASE(a_spent_budget_bars_listings_alone) {
  Copy copy;
  copy.open_largest();
  const booking::Reserve reserve{{{"V"}, std::nullopt, "A"}, "7"};
  const Copy::Answer answer = copy.ask(kDesk, {kWhole, kWhole, reserve, kWhole, Show{"V", "A-1", std::nullopt}});
  BOOST_TEST(answer.reasons ==
             (std::vector{Reason::none, Reason::none, Reason::none, Reason::too_much_at_once, Reason::none}));
}

BOOST_AUTO_TEST_CASE(opening_suites_is_work_too) {
  Copy copy;
  const Open first{"V", "A", booking::kMaxSuitesPerClass, {}}, second{"V", "B", 1, {}};
  const Copy::Answer answer = copy.ask(kOperator, {first, second});
  BOOST_TEST(answer.reasons == (std::vector{Reason::none, Reason::too_much_at_once}));
  BOOST_TEST(copy.ask(kOperator, {second}).reasons[0] == Reason::none);
  BOOST_TEST(copy.ask(kDesk, {first}).work == kWorkPerCommand);  // refused without extra work
}

BOOST_AUTO_TEST_CASE(looking_up_one_thing_costs_one_thing) {
  Copy copy;
  copy.open_largest();
  const booking::Command each[] = {booking::Reserve{{{"V"}, std::nullopt, "A"}, "7"},
                                   Show{"V", "B-10000", std::nullopt}, Show{std::nullopt, std::nullopt, "7"},
                                   Show{"V", "none", std::nullopt}, Show{"W", std::nullopt, std::nullopt}};
  for (const booking::Command& command : each) BOOST_TEST(copy.ask(kDesk, {command}).work == kWorkPerCommand);
}

// The answer to a user's mistake lists the classes that exist.
BOOST_AUTO_TEST_CASE(an_unknown_suite_is_told_with_the_classes_there_are) {
  booking::BookingMachine machine;
  const auto ask = [&](const booking::Command& command) {
    const Bytes result = machine.apply(encode(command), {kOperator, ClientRole::operator_role, AgreedTime(1)}).result;
    return booking::decode_result(result).value();
  };
  ask(Open{"V", "Inside", 2, {}});
  ask(Open{"V", "Balcony", 2, {}});
  const booking::Result expected{false, Reason::unknown_suite, booking::ClassesView{"V", {"Balcony", "Inside"}, 2}};
  BOOST_TEST(ask(booking::Reserve{{{"V"}, std::nullopt, "balcony"}, "1"}) == expected);
  BOOST_TEST(ask(booking::Reserve{{{"V"}, "Inside-3", std::nullopt}, "1"}) == expected);
  BOOST_TEST(ask(Show{"V", "Inside-3", std::nullopt}) == expected);
  for (int i = 0; i < 20; ++i) ask(Open{"V", "Z" + std::to_string(i), 1, {}});
  const booking::Result many = ask(Show{"V", "Inside-3", std::nullopt});
  const auto& view = std::get<booking::ClassesView>(many.view);
  BOOST_TEST(view.classes.size() == booking::kMaxClassesNamed);
  BOOST_TEST(view.count == 22u);
}

BOOST_AUTO_TEST_SUITE_END()

}  // namespace
}  // namespace breakwater::booking_work_test
