// The booking rules, as a client sees them in results, and the state as leaves.
#include "booking/booking_machine.hpp"
#include "tests/support/occupied_suites.hpp"

#include <algorithm>
#include <boost/test/data/monomorphic.hpp>
#include <boost/test/data/test_case.hpp>
#include <boost/test/unit_test.hpp>
#include <map>
#include <random>
#include <set>

#include "tests/support/assertions.hpp"

namespace breakwater::booking::booking_machine_test {
namespace {

constexpr std::uint64_t kSecond = 1'000'000;  // agreed time counts microseconds

Target suite(const std::string& name, const std::string& voyage = "V") { return {{voyage}, name, std::nullopt}; }
Target any_of(const std::string& suite_class, const std::string& voyage = "V") {
  return {{voyage}, std::nullopt, suite_class};
}
Open opening(const std::string& suite_class, std::uint32_t suites, const std::string& voyage = "V") {
  return {voyage, suite_class, suites, {}};
}
Show show_voyage(const std::string& voyage) { return {voyage, std::nullopt, std::nullopt}; }
Show show_booking(std::uint64_t number) { return {std::nullopt, std::nullopt, std::to_string(number)}; }

// "accepted C-2", "accepted", or the reason.
std::string describe(const Result& result) {
  if (!result.accepted) return std::string(name_of(result.reason));
  const auto* view = std::get_if<BookingView>(&result.view);
  return view == nullptr ? "accepted" : "accepted " + view->suite;
}

// A machine that the test drives with bytes, as the replicas do.
struct Group {
  BookingMachine machine;
  std::uint64_t now_us = 1000 * kSecond;
  ServiceSettings settings;

  Result ask(const Command& command, ClientRole role = ClientRole::writer) {
    const CommandContext context{ClientId(1), role, AgreedTime(now_us), kMaxExtraWork, settings};
    return decode_result(machine.apply(encode(command), context).result).value();
  }
  std::string execute(const Command& command, ClientRole role = ClientRole::writer) {
    return describe(ask(command, role));
  }
  std::string open(const Open& command) { return execute(command, ClientRole::operator_role); }
};

// V has C-1 .. C-3; booking 1 has C-1 reserved, 2 has C-2 confirmed, 3 has C-3 held for ten seconds.
Group full_voyage() {
  Group group;
  BOOST_REQUIRE(group.open(opening("C", 3)) == "accepted");
  BOOST_REQUIRE(group.execute(Reserve{any_of("C"), "1"}) == "accepted C-1");
  BOOST_REQUIRE(group.execute(Reserve{any_of("C"), "2"}) == "accepted C-2");
  BOOST_REQUIRE(group.execute(Confirm{"2"}) == "accepted C-2");
  BOOST_REQUIRE(group.execute(Hold{any_of("C"), "3", 10}) == "accepted C-3");
  return group;
}

BOOST_AUTO_TEST_SUITE(booking_machine)

struct Refusal {
  const char* what;
  Command command;
  ClientRole role;
  const char* answer;
};
std::ostream& operator<<(std::ostream& out, const Refusal& refusal) { return out << refusal.what; }

constexpr ClientRole kDesk = ClientRole::writer;
constexpr ClientRole kOperator = ClientRole::operator_role;

// These run on full_voyage() plus a second class D, whose only suite X is free.
const Refusal kRefusals[] = {
    {"a desk opens", opening("E", 1), kDesk, "not_permitted"},
    {"a desk opens nothing", opening("E", 0), kDesk, "not_permitted"},
    {"a desk opens what exists", opening("C", 3), kDesk, "not_permitted"},
    {"no suites", opening("E", 0), kOperator, "malformed"},
    {"no suites of a class that exists", opening("C", 0), kOperator, "malformed"},
    {"a number and names", Open{"V", "E", 1, {"E1"}}, kOperator, "malformed"},
    {"a name twice", Open{"V", "E", 0, {"E1", "E1"}}, kOperator, "malformed"},
    {"a name of another class", Open{"V", "E", 0, {"E1", "X"}}, kOperator, "malformed"},
    {"a name of another class, for a class that exists", Open{"V", "C", 0, {"X"}}, kOperator, "malformed"},
    {"a class that exists", opening("C", 9), kOperator, "voyage_exists"},
    {"a hold of no time", Hold{any_of("C", "W"), "1", 0}, kDesk, "malformed"},
    {"a hold for too long", Hold{any_of("C", "W"), "1", kMaxTtlSeconds + 1}, kDesk, "malformed"},
    {"an unknown voyage, a used id", Reserve{suite("C-1", "W"), "1"}, kDesk, "unknown_voyage"},
    {"an unknown suite, a used id", Reserve{suite("C-4"), "1"}, kDesk, "unknown_suite"},
    {"an unknown class, a used id", Hold{any_of("c"), "1", 5}, kDesk, "unknown_suite"},
    {"a used id, a taken suite", Reserve{suite("C-2"), "1"}, kDesk, "booking_exists"},
    {"a used id, its own suite", Reserve{suite("C-1"), "1"}, kDesk, "booking_exists"},
    {"a used id, a sold out class", Hold{any_of("C"), "2", 5}, kDesk, "booking_exists"},
    {"a used id, a free suite", Reserve{suite("X"), "3"}, kDesk, "booking_exists"},
    {"a reserved suite", Reserve{suite("C-1"), "9"}, kDesk, "suite_taken"},
    {"a confirmed suite", Hold{suite("C-2"), "9", 5}, kDesk, "suite_taken"},
    {"a held suite", Reserve{suite("C-3"), "9"}, kDesk, "suite_taken"},
    {"a sold out class", Reserve{any_of("C"), "9"}, kDesk, "sold_out"},
    {"an unknown id to confirm", Confirm{"9"}, kDesk, "unknown_booking"},
    {"an unknown id to cancel", Cancel{"9"}, kDesk, "unknown_booking"},
    {"an unknown id to show", show_booking(9), kDesk, "unknown_booking"},
    {"an unknown voyage to show", show_voyage("W"), kDesk, "unknown_voyage"},
    {"an unknown suite to show", Show{"V", "C-4", std::nullopt}, kDesk, "unknown_suite"},
};

BOOST_DATA_TEST_CASE(the_first_reason_that_applies_is_given, kRefusals, refusal) {
  Group group = full_voyage();
  BOOST_REQUIRE(group.open({"V", "D", 0, {"X"}}) == "accepted");
  const auto before = group.ask(show_voyage("V"));
  BOOST_TEST(group.execute(refusal.command, refusal.role) == refusal.answer);
  BOOST_TEST(group.ask(show_voyage("V")) == before);  // a refusal changes nothing
}

BOOST_AUTO_TEST_CASE(a_class_takes_its_lowest_free_suite_counted_as_numbers) {
  Group group;
  group.open(opening("C", 11));
  for (std::uint64_t n = 1; n <= 11; ++n) {
    BOOST_TEST(group.execute(Reserve{any_of("C"), std::to_string(n)}) == "accepted C-" + std::to_string(n));
  }
  BOOST_TEST(group.execute(Reserve{any_of("C"), "12"}) == "sold_out");
  group.execute(Cancel{"10"});
  group.execute(Cancel{"2"});
  BOOST_TEST(group.execute(Hold{any_of("C"), "12", 5}) == "accepted C-2");
  BOOST_TEST(group.execute(Reserve{any_of("C"), "13"}) == "accepted C-10");
}

BOOST_AUTO_TEST_CASE(names_given_by_hand_count_as_numbers_too) {
  Group group;
  BOOST_TEST(group.open({"V", "Inside", 0, {"S100", "S9", "S11", "Bow"}}) == "accepted");
  BOOST_TEST(group.execute(Reserve{any_of("Inside"), "1"}) == "accepted Bow");
  BOOST_TEST(group.execute(Reserve{any_of("Inside"), "2"}) == "accepted S9");
  BOOST_TEST(group.execute(Reserve{any_of("Inside"), "3"}) == "accepted S11");
  BOOST_TEST(group.execute(Reserve{any_of("Inside"), "4"}) == "accepted S100");
}

BOOST_AUTO_TEST_CASE(a_class_never_takes_a_suite_of_another_class_or_voyage) {
  Group group;
  group.open(opening("C", 1));
  group.open(opening("D", 1));
  group.open(opening("C", 1, "W"));
  BOOST_TEST(group.execute(Reserve{any_of("D"), "1"}) == "accepted D-1");
  BOOST_TEST(group.execute(Reserve{any_of("C"), "2"}) == "accepted C-1");
  BOOST_TEST(group.execute(Reserve{any_of("C"), "3"}) == "sold_out");
  const Result other = group.ask(Reserve{suite("C-1", "W"), "3"});
  BOOST_TEST(other.view ==
             decltype(other.view)(BookingView{"3", {"W"}, "C-1", "C", ClientId(1), SuiteState::reserved, {}}));
}

BOOST_AUTO_TEST_CASE(a_name_of_another_voyage_is_free_to_use) {
  Group group;
  group.open({"V", "C", 0, {"S1"}});
  BOOST_TEST(group.open({"W", "D", 0, {"S1"}}) == "accepted");
}

BOOST_AUTO_TEST_CASE(confirm_accepts_reserved_held_and_confirmed) {
  Group group = full_voyage();
  for (int again = 0; again < 2; ++again) {
    BOOST_TEST(group.execute(Confirm{"1"}) == "accepted C-1");
    BOOST_TEST(group.execute(Confirm{"2"}) == "accepted C-2");
    BOOST_TEST(group.execute(Confirm{"3"}) == "accepted C-3");
  }
  for (const auto& occupied : occupied_suites(group.machine)) BOOST_TEST(occupied.state == SuiteState::confirmed);
  group.now_us += 100 * kSecond;
  BOOST_TEST(group.execute(Confirm{"3"}) == "accepted C-3");  // no longer a hold
  BOOST_TEST(occupied_suites(group.machine).size() == 3u);
}

BOOST_DATA_TEST_CASE(cancel_frees_the_suite_and_the_number, boost::unit_test::data::xrange(1u, 4u), number) {
  Group group = full_voyage();
  const std::string its_suite = "accepted C-" + std::to_string(number);
  BOOST_TEST(group.execute(Cancel{std::to_string(number)}) == its_suite);
  BOOST_TEST(group.execute(Cancel{std::to_string(number)}) == "unknown_booking");
  BOOST_TEST(group.execute(Confirm{std::to_string(number)}) == "unknown_booking");
  BOOST_TEST(group.execute(Reserve{any_of("C"), std::to_string(number)}) == its_suite);
  // The expiry of the cancelled hold must not remove the new reservation.
  group.now_us += 100 * kSecond;
  BOOST_TEST(group.execute(Reserve{any_of("C"), "9"}) == (number == 3 ? "sold_out" : "accepted C-3"));
  BOOST_TEST(group.execute(show_booking(number)) == its_suite);
}

struct Moment {
  std::uint64_t after_us;
  const char* answer;
};
std::ostream& operator<<(std::ostream& out, const Moment& moment) { return out << moment.after_us << " us"; }

const Moment kMoments[] = {
    {0, "accepted C-3"},
    {10 * kSecond - 1, "accepted C-3"},
    {10 * kSecond, "hold_expired"},
    {10 * kSecond + 1, "hold_expired"},
};

BOOST_DATA_TEST_CASE(a_hold_ends_exactly_at_its_expiry, kMoments, moment) {
  for (const Command& command : {Command(Confirm{"3"}), Command(Cancel{"3"}), Command(show_booking(3))}) {
    Group group = full_voyage();
    group.now_us += moment.after_us;
    BOOST_TEST(group.execute(command) == moment.answer);
  }
  Group group = full_voyage();
  group.now_us += moment.after_us;
  const bool over = moment.answer == std::string("hold_expired");
  BOOST_TEST(group.execute(Reserve{suite("C-3"), "9"}) == (over ? "accepted C-3" : "suite_taken"));
  BOOST_TEST(group.execute(Reserve{any_of("C"), "3"}) == (over ? "sold_out" : "booking_exists"));
  BOOST_TEST(group.execute(Confirm{"1"}) == "accepted C-1");  // a reservation does not expire
}

BOOST_AUTO_TEST_CASE(the_number_of_an_expired_hold_may_reserve_or_hold_again) {
  Group group = full_voyage();
  group.now_us += 10 * kSecond;
  BOOST_TEST(group.execute(Reserve{suite("C-1"), "3"}) == "suite_taken");
  BOOST_TEST(group.execute(Confirm{"3"}) == "hold_expired");  // a refused attempt leaves it expired
  BOOST_TEST(group.execute(Hold{any_of("C"), "3", 5}) == "accepted C-3");
  BOOST_TEST(group.execute(Hold{any_of("C"), "3", 5}) == "booking_exists");
  group.now_us += 5 * kSecond;
  BOOST_TEST(group.execute(Confirm{"3"}) == "hold_expired");
  BOOST_TEST(group.execute(Reserve{any_of("C"), "3"}) == "accepted C-3");
  group.now_us += 100 * kSecond;
  BOOST_TEST(group.execute(Confirm{"3"}) == "accepted C-3");
}

BOOST_AUTO_TEST_CASE(the_longest_hold_is_a_leap_year) {
  Group group;
  group.open(opening("C", 1));
  BOOST_TEST(group.execute(Hold{any_of("C"), "1", kMaxTtlSeconds}) == "malformed");  // the default limit is a week
  group.settings.set(kMaxHoldSeconds, kMaxTtlSeconds);
  BOOST_TEST(group.execute(Hold{any_of("C"), "1", kMaxTtlSeconds}) == "accepted C-1");
  group.now_us += kMaxTtlSeconds * kSecond - 1;
  BOOST_TEST(group.execute(Hold{any_of("C"), "2", 1}) == "sold_out");
  group.now_us += 1;
  BOOST_TEST(group.execute(Hold{any_of("C"), "2", 1}) == "accepted C-1");
}

// Otherwise a client could fill the memory of every replica with holds that it never confirms.
BOOST_AUTO_TEST_CASE(expired_holds_are_remembered_up_to_a_bound) {
  Group group;
  group.open(opening("C", 1));
  for (std::uint64_t n = 1; n <= kExpiredHoldsKept; ++n) {
    BOOST_REQUIRE(group.ask(Hold{any_of("C"), std::to_string(n), 1}).accepted);
    group.now_us += kSecond;
  }
  BOOST_TEST(group.execute(Confirm{"1"}) == "hold_expired");
  group.execute(Hold{any_of("C"), std::to_string(kExpiredHoldsKept + 1), 1});
  BOOST_TEST(group.execute(Confirm{"1"}) == "hold_expired");
  group.now_us += kSecond;
  BOOST_TEST(group.execute(Confirm{"1"}) == "unknown_booking");
  BOOST_TEST(group.execute(Confirm{"2"}) == "hold_expired");
  BOOST_TEST(group.execute(Confirm{std::to_string(kExpiredHoldsKept + 1)}) == "hold_expired");
}

// A reused id no longer counts as an expired hold, and must not be dropped as one.
BOOST_AUTO_TEST_CASE(the_bound_on_expired_holds_spares_a_number_in_use) {
  Group group;
  group.open(opening("C", 1));
  group.open(opening("D", 1));
  for (std::uint64_t n = 1; n <= kExpiredHoldsKept + 1; ++n) {
    BOOST_REQUIRE(group.ask(Hold{any_of("C"), std::to_string(n), 1}).accepted);
    group.now_us += kSecond;
    if (n == 1) BOOST_TEST(group.execute(Reserve{any_of("D"), "1"}) == "accepted D-1");
  }
  BOOST_TEST(group.execute(Confirm{"1"}) == "accepted D-1");
  BOOST_TEST(group.execute(Confirm{"2"}) == "hold_expired");
}

BOOST_AUTO_TEST_CASE(open_tells_what_it_opened) {
  Group group;
  const Result numbered = group.ask(opening("C", 3), kOperator);
  BOOST_TEST(numbered == (Result{true, Reason::none, OpenView{"V", "C", 3}}));
  const Result named = group.ask(Open{"V", "D", 0, {"a", "b"}}, kOperator);
  BOOST_TEST(named == (Result{true, Reason::none, OpenView{"V", "D", 2}}));
}

BOOST_AUTO_TEST_CASE(a_class_and_a_voyage_have_limits) {
  Group group;
  BOOST_TEST(group.open(opening("A", kMaxSuitesPerClass + 1)) == "malformed");
  BOOST_TEST(group.execute(show_voyage("V")) == "unknown_voyage");  // refused as a whole
  BOOST_TEST(group.open(opening("A", kMaxSuitesPerClass)) == "accepted");
  BOOST_TEST(group.open(opening("B", kMaxSuitesPerVoyage - kMaxSuitesPerClass)) == "accepted");
  BOOST_TEST(group.open(opening("C", 1)) == "malformed");
  BOOST_TEST(group.open(opening("C", 1, "W")) == "accepted");
}

BOOST_AUTO_TEST_CASE(a_suite_name_made_of_its_class_is_limited_too) {
  Group group;
  BOOST_TEST(group.open(opening(std::string(kMaxNameBytes - 2, 'C'), 9)) == "accepted");
  BOOST_TEST(group.open(opening(std::string(kMaxNameBytes - 2, 'D'), 10)) == "malformed");
}

BOOST_AUTO_TEST_CASE(show_of_a_voyage_lists_by_class_then_number) {
  Group group;
  group.open({"V", "D", 0, {"S10", "S9"}});
  group.open({"V", "C", 0, {"Z", "S8"}});
  group.open(opening("E", 1, "W"));
  group.execute(Reserve{suite("S9"), "1"});
  group.execute(Hold{suite("Z"), "2", 10});
  group.execute(Reserve{suite("S8"), "3"});
  group.execute(Confirm{"3"});
  const VoyageView expected{"V",
                            {{"S8", "C", SuiteState::confirmed, "3"},
                             {"Z", "C", SuiteState::held, "2"},
                             {"S9", "D", SuiteState::reserved, "1"},
                             {"S10", "D", SuiteState::free, std::nullopt}}};
  BOOST_TEST(group.ask(show_voyage("V")) == (Result{true, Reason::none, expected}));
  const Result one = group.ask(Show{"V", "S9", std::nullopt});
  BOOST_TEST(one == (Result{true, Reason::none, VoyageView{"V", {expected.suites[2]}}}));
}

BOOST_AUTO_TEST_CASE(show_of_a_booking_tells_state_and_expiry) {
  Group group = full_voyage();
  const auto view = [&](std::uint64_t number) { return std::get<BookingView>(group.ask(show_booking(number)).view); };
  BOOST_TEST(view(1) == (BookingView{"1", {"V"}, "C-1", "C", ClientId(1), SuiteState::reserved, std::nullopt}));
  BOOST_TEST(view(2) == (BookingView{"2", {"V"}, "C-2", "C", ClientId(1), SuiteState::confirmed, std::nullopt}));
  BOOST_TEST(view(3) ==
             (BookingView{"3", {"V"}, "C-3", "C", ClientId(1), SuiteState::held, group.now_us + 10 * kSecond}));
}

BOOST_AUTO_TEST_CASE(occupied_lists_what_is_not_free) {
  Group group = full_voyage();
  group.execute(Cancel{"1"});
  const auto occupied = occupied_suites(group.machine);
  BOOST_REQUIRE(occupied.size() == 2u);
  BOOST_TEST(occupied[0].suite == "C-2");
  BOOST_TEST(occupied[0].booking == "2");
  BOOST_TEST(occupied[0].state == SuiteState::confirmed);
  BOOST_TEST(occupied[1].suite == "C-3");
  BOOST_TEST(occupied[1].booking == "3");
  BOOST_TEST(occupied[1].state == SuiteState::held);
}

// Random commands over few voyages, suites and numbers, so that they often collide.
class Traffic {
 public:
  explicit Traffic(std::uint32_t seed) : random_(seed) {}

  struct Asked {
    Bytes command;
    CommandContext context;
  };
  Asked next() {
    now_us_ += pick(4) == 0 ? pick(3) * kSecond : 0;
    const ClientId client(pick(3));
    const ClientRole role = client.value == 0 && pick(2) == 0 ? kDesk : kOperator;
    return {encode(command()), {client, role, AgreedTime(now_us_), kMaxExtraWork, hold_settings(4, 1)}};
  }
  std::uint32_t pick(std::uint32_t below) { return static_cast<std::uint32_t>(random_() % below); }
  std::mt19937& random() { return random_; }

 private:
  Command command() {
    const std::uint64_t number = 1 + pick(10);
    switch (pick(18)) {
      case 12: return Acquire{job(), "candidate", pick(6)};
      case 13: return Renew{job(), token(), pick(6)};
      case 14: return Release{job(), token()};
      case 15: return CheckFence{job(), token()};
      case 16: return AssignShard{job(), "owner", pick(3)};
      case 17: return BumpEpoch{pick(3)};
      case 0: return Open{voyage(), suite_class(), pick(5), {}};
      case 1: return Open{voyage(), suite_class(), 0, {"S" + std::to_string(pick(12)), "S" + std::to_string(pick(12))}};
      case 2:
      case 3: return Reserve{target(), std::to_string(number), guard()};
      case 4:
      case 5:
      case 6: return Hold{target(), std::to_string(number), pick(6), guard()};
      case 7:
      case 8: return Confirm{std::to_string(number), guard()};
      case 9: return Cancel{std::to_string(number), guard()};
      case 10: return show_booking(number);
      default: return show_voyage(voyage());
    }
  }
  std::string job() { return pick(2) == 0 ? "J" : "K"; }
  Token token() { return 1 + pick(4); }
  Guard guard() {
    if (pick(4) != 0) return {};
    return pick(2) == 0 ? Guard{Fence{job(), token()}, std::nullopt} : Guard{std::nullopt, pick(3)};
  }
  std::string voyage() { return pick(2) == 0 ? "V" : "W"; }
  std::string suite_class() { return pick(2) == 0 ? "C" : "D"; }
  Target target() {
    return pick(2) == 0 ? any_of(suite_class(), voyage())
                        : suite(suite_class() + "-" + std::to_string(1 + pick(4)), voyage());
  }
  std::mt19937 random_;
  std::uint64_t now_us_ = kSecond;
};

Bytes answer(BookingMachine& machine, const Traffic::Asked& asked) {
  return machine.apply(asked.command, asked.context).result;
}

using Leaves = std::map<Bytes, Bytes>;

// Reads only the changed keys, as a checkpoint does.
void refresh(Leaves& leaves, BookingMachine& machine) {
  const std::vector<Bytes> changed = machine.take_changed();
  BOOST_TEST(std::ranges::is_sorted(changed));
  BOOST_TEST(std::set(changed.begin(), changed.end()).size() == changed.size());
  for (const Bytes& key : changed) {
    if (const auto value = machine.leaf(key)) leaves[key] = *value;
    else leaves.erase(key);
  }
  BOOST_TEST(machine.take_changed().empty());
}

// Leaves come in any order.
void restore(BookingMachine& machine, const Leaves& leaves, std::mt19937& random) {
  std::vector<std::pair<Bytes, Bytes>> order(leaves.begin(), leaves.end());
  std::ranges::shuffle(order, random);
  for (const auto& [key, value] : order) BOOST_REQUIRE(machine.load_leaf(key, value));
  BOOST_REQUIRE(machine.finish_loading());
}

const auto kSeeds = boost::unit_test::data::xrange(1u, 21u);

BOOST_DATA_TEST_CASE(leaves_restore_an_equal_machine, kSeeds, seed) {
  Traffic traffic(seed);
  BookingMachine original;
  Leaves leaves;
  for (int i = 0; i < 400; ++i) {
    answer(original, traffic.next());
    if (traffic.pick(20) == 0) refresh(leaves, original);
  }
  refresh(leaves, original);

  BookingMachine restored;
  restore(restored, leaves, traffic.random());
  BOOST_TEST(restored.take_changed().empty());  // loading does not count as a change
  for (const auto& [key, value] : leaves) {
    BOOST_TEST(original.leaf(key) == value);  // take_changed reported every change
    BOOST_TEST(restored.leaf(key) == value);
    BOOST_TEST(!restored.load_leaf(key, value));  // a leaf cannot be loaded twice
  }
}

BOOST_DATA_TEST_CASE(a_restored_machine_goes_on_like_the_original, kSeeds, seed) {
  Traffic traffic(seed);
  BookingMachine original, restored;
  Leaves leaves, restored_leaves;
  for (int i = 0; i < 200; ++i) answer(original, traffic.next());
  refresh(leaves, original);
  restore(restored, leaves, traffic.random());
  restored_leaves = leaves;
  for (int i = 0; i < 200; ++i) {
    const Traffic::Asked asked = traffic.next();
    BOOST_TEST(answer(original, asked) == answer(restored, asked));
  }
  refresh(leaves, original);
  refresh(restored_leaves, restored);
  BOOST_TEST(leaves == restored_leaves);
}

// Otherwise a replica that was restarted would remember what the others forget, and its state would differ.
BOOST_AUTO_TEST_CASE(a_restored_machine_forgets_expired_holds_like_the_original) {
  Group original, restored;
  original.open(opening("C", 1));
  for (std::uint64_t n = 1; n <= kExpiredHoldsKept; ++n) {
    BOOST_REQUIRE(original.ask(Hold{any_of("C"), std::to_string(n), 1}).accepted);
    original.now_us += kSecond;
  }
  original.execute(show_voyage("V"));  // the last hold expires
  Leaves leaves;
  refresh(leaves, original.machine);
  std::mt19937 random(1);
  restore(restored.machine, leaves, random);
  restored.now_us = original.now_us;
  for (Group* group : {&original, &restored}) {
    BOOST_TEST(group->execute(Hold{any_of("C"), std::to_string(kExpiredHoldsKept + 1), 1}) == "accepted C-1");
    group->now_us += kSecond;
    BOOST_TEST(group->execute(Confirm{"1"}) == "unknown_booking");
    BOOST_TEST(group->execute(Confirm{"2"}) == "hold_expired");
  }
}

// The key of the hash tables differs between the machines, as it does between replicas.
BOOST_DATA_TEST_CASE(the_same_commands_give_the_same_results_and_leaves, kSeeds, seed) {
  const auto run = [](std::uint32_t s, std::vector<Bytes>& results) {
    Traffic traffic(s);
    BookingMachine machine;
    Leaves leaves;
    for (int i = 0; i < 300; ++i) results.push_back(answer(machine, traffic.next()));
    refresh(leaves, machine);
    return leaves;
  };
  std::vector<Bytes> first, second, other;
  const Leaves leaves = run(seed, first);
  BOOST_TEST(run(seed, second) == leaves);
  BOOST_TEST(first == second);
  run(seed + 1000, other);
  BOOST_TEST(first != other);
}

// Guards the three cases above: traffic that never meets a rule tests nothing.
BOOST_AUTO_TEST_CASE(the_random_commands_meet_every_rule) {
  std::set<std::string> met;
  for (std::uint32_t seed = 1; seed < 21; ++seed) {
    Traffic traffic(seed);
    BookingMachine machine;
    for (int i = 0; i < 200; ++i) {
      const Result result = decode_result(answer(machine, traffic.next())).value();
      met.insert(result.accepted ? "accepted" : std::string(name_of(result.reason)));
    }
  }
  const std::set<std::string> expected = {"accepted",        "not_permitted",  "malformed",     "voyage_exists",
                                          "unknown_voyage",  "unknown_suite",  "sold_out",      "suite_taken",
                                          "unknown_booking", "booking_exists", "hold_expired",  "lease_held",
                                          "stale_token",     "stale_epoch",    "too_many_holds"};
  for (const std::string& rule : expected) BOOST_TEST(met.contains(rule), rule);
  BOOST_TEST(met.size() == expected.size());
}

BOOST_AUTO_TEST_CASE(malformed_bytes_are_told_so) {
  Group group = full_voyage();
  const auto ask = [&](ByteView bytes) {
    const Bytes out = group.machine.apply(bytes, {ClientId(1), kOperator, AgreedTime(group.now_us)}).result;
    return decode_result(out).value();
  };
  const Result malformed{false, Reason::malformed, {}};
  BOOST_TEST(ask({}) == malformed);
  const Bytes good = encode(Reserve{any_of("C"), "9"});
  for (std::size_t size = 0; size < good.size(); ++size) BOOST_TEST(ask(ByteView(good).first(size)) == malformed);

  std::mt19937 random(7);
  for (int i = 0; i < 2000; ++i) {
    Bytes bytes = Traffic(static_cast<std::uint32_t>(random())).next().command;
    for (int flips = 0; flips < 3; ++flips) bytes[random() % bytes.size()] ^= static_cast<std::uint8_t>(random());
    if (!decode_command(bytes)) BOOST_TEST(ask(bytes) == malformed);
    else ask(bytes);  // another well-formed command: any result, and no throw
  }
}

// Computed by hand from the layouts in booking/inventory/inventory.cpp and booking/bookings.hpp. Changing a leaf
// changes the state root.
BOOST_AUTO_TEST_CASE(golden_leaves) {
  Group group = full_voyage();
  const auto first_page = [&](std::string_view table) {
    return to_hex(group.machine.leaf(Writer().raw(as_bytes(table)).u64(0).take()).value());
  };
  BOOST_TEST(first_page("bi") ==
             "0911610000000000000000"
             "01560143"
             "03432d3103432d3203432d33");
  BOOST_TEST(first_page("bb") ==
             "010731020100000000"
             "010732020100000001"
             "010732030100000001"
             "010b3301010a80c1cde1030002");
}

BOOST_AUTO_TEST_SUITE_END()

}  // namespace
}  // namespace breakwater::booking::booking_machine_test
