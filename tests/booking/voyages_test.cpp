// One suite over several voyages, repeated commands, longer holds, and tombstones.
#include <bit>
#include <boost/test/data/monomorphic.hpp>
#include <boost/test/data/test_case.hpp>
#include <boost/test/unit_test.hpp>
#include <random>

#include "booking/booking_machine.hpp"
#include "tests/support/assertions.hpp"
#include "tests/support/occupied_suites.hpp"

namespace breakwater::booking::voyages_test {
namespace {

constexpr std::uint64_t kSecond = 1'000'000;
constexpr std::uint32_t kOperator = 0, kOther = 2;
using Names = std::vector<std::string>;

Names nights(int first, int count) {
  Names all;
  for (int i = first; i < first + count; ++i) all.push_back("N" + std::to_string(i));
  return all;
}

// The voyages N1 to N4 have the suites C-1 to C-3.
struct Hotel {
  Hotel() {
    for (const std::string& night : nights(1, 4)) execute(Open{night, "C", 3, {}}, kOperator);
  }
  Applied apply(const Command& command, std::uint32_t client = 1, std::uint64_t work = kMaxExtraWork) {
    const ClientRole role = client == kOperator ? ClientRole::operator_role : ClientRole::writer;
    return machine.apply(encode(command), {ClientId(client), role, now, work, settings, version});
  }
  Result ask(const Command& command, std::uint32_t client = 1) {
    return decode_result(apply(command, client).result).value();
  }
  // The suite or the reason; "again" marks a refusal that shows the booking.
  std::string execute(const Command& command, std::uint32_t client = 1) {
    const Result result = ask(command, client);
    if (result.reason == Reason::booking_exists && result.view.index() != 0) return "again";
    if (!result.accepted) return std::string(name_of(result.reason));
    const auto* const view = std::get_if<BookingView>(&result.view);
    return view == nullptr ? "accepted" : view->suite;
  }
  BookingView show(const BookingId& id) { return std::get<BookingView>(ask(Show{{}, {}, id}).view); }
  std::string occupied() const {
    std::string all;
    for (const auto& one : occupied_suites(machine)) all += one.voyage + "/" + one.suite + "=" + one.booking + " ";
    return all;
  }
  void restart() {
    for (const Bytes& key : machine.take_changed()) {
      if (const auto value = machine.leaf(key)) leaves[key] = *value;
      else leaves.erase(key);
    }
    machine.clear();
    for (const auto& [key, value] : leaves) BOOST_REQUIRE(machine.load_leaf(key, value));
    BOOST_REQUIRE(machine.finish_loading());
  }
  void pass(std::uint64_t seconds) { now = now.plus(seconds * kSecond); }

  std::uint32_t version = kLatestProtocolVersion;
  BookingMachine machine;
  AgreedTime now{kSecond};
  ServiceSettings settings;
  std::map<Bytes, Bytes> leaves;
};

BOOST_FIXTURE_TEST_SUITE(booking_voyages, Hotel)

BOOST_AUTO_TEST_CASE(a_stay_takes_one_suite_on_all_nights_or_on_none) {
  execute(Reserve{{{"N1"}, "C-1"}, "a"});
  execute(Reserve{{{"N3"}, "C-2"}, "b"});
  BOOST_TEST(execute(Reserve{{nights(1, 3), "C-2"}, "c"}) == "suite_taken");
  BOOST_TEST(execute(Reserve{{nights(3, 3), {}, "C"}, "c"}) == "unknown_voyage");
  BOOST_TEST(execute(Reserve{{nights(1, 3), {}, "C"}, "c"}) == "C-3");
  BOOST_TEST(execute(Reserve{{nights(1, 3), {}, "C"}, "d"}) == "no_single_suite");
  restart();
  BOOST_TEST(occupied() == "N1/C-1=a N1/C-3=c N2/C-3=c N3/C-2=b N3/C-3=c ");
  execute(Cancel{"c"});
  BOOST_TEST(occupied() == "N1/C-1=a N3/C-2=b ");
}

BOOST_AUTO_TEST_CASE(an_expired_stay_serves_the_waitlist_of_each_night) {
  execute(Party{nights(1, 2), {"a", "b", "c"}, "C", {}, 5});
  execute(Confirm{"a"});
  execute(Confirm{"c"});
  execute(Wait{"N2", "C", "w"});
  pass(5);
  BOOST_TEST(machine.is_overdue(now));
  BOOST_TEST(show("w").suite == "C-2");
  BOOST_TEST(occupied() == "N1/C-1=a N1/C-3=c N2/C-1=a N2/C-2=w N2/C-3=c ");
}

BOOST_AUTO_TEST_CASE(a_change_may_overlap_the_stay_that_it_replaces) {
  execute(Reserve{{nights(1, 2), "C-2"}, "a"});
  execute(Reserve{{{"N1"}, "C-1"}, "b"});
  execute(Reserve{{{"N4"}, "C-2"}, "c"});
  BOOST_TEST(execute(ChangeSuite{"a", nights(1, 3), {}, "C"}) == "C-2");  // its own suite is the lowest
  BOOST_TEST(execute(ChangeSuite{"a", nights(1, 4), "C-2"}) == "suite_taken");
  BOOST_TEST(show("a").voyages == nights(1, 3));
  execute(Cancel{"b"});
  BOOST_TEST(execute(ChangeSuite{"a", {"N3", "N2", "N1"}, {}, "C"}) == "C-2");  // it fits already
  BOOST_TEST(execute(ChangeSuite{"a", nights(2, 3), {}, "C"}) == "C-1");
  BOOST_TEST(execute(ChangeSuite{"a", {}, "C-3"}) == "C-3");
  BOOST_TEST(occupied() == "N2/C-3=a N3/C-3=a N4/C-2=c N4/C-3=a ");
}

BOOST_AUTO_TEST_CASE(closing_one_voyage_leaves_the_others) {
  execute(Reserve{{nights(1, 2), {}, "C"}, "a"});
  execute(Hold{{nights(1, 2), {}, "C"}, "expired", 1});
  pass(1);
  restart();
  execute(CloseVoyage{"N1"}, kOperator);
  execute(Open{"other", "D", 1, {}}, kOperator);  // it takes the closed voyage's place in memory
  restart();
  BOOST_TEST(occupied() == "N2/C-1=a ");
  BOOST_TEST(execute(Confirm{"expired"}) == "hold_expired");
  execute(CloseVoyage{"N2"}, kOperator);
  restart();
  for (const char* id : {"a", "expired"}) BOOST_TEST(execute(Confirm{id}) == "unknown_booking");
}

// The voyages have different suites, and a name may have another class on another voyage.
BOOST_DATA_TEST_CASE(a_class_takes_the_lowest_suite_that_is_free_on_all, boost::unit_test::data::xrange(1u, 9u), seed) {
  std::mt19937 random(seed);
  const Names voyages = nights(10, 5);
  std::map<std::string, std::set<unsigned>> free;
  for (const std::string& voyage : voyages) {
    Names of_class, others{"X"};
    for (unsigned i = 1; i <= 40; ++i) {
      const auto kind = random() % 12;
      if (kind == 0) others.push_back("S" + std::to_string(i));
      if (kind < 2) continue;
      of_class.push_back("S" + std::to_string(i));
      free[voyage].insert(i);
    }
    execute(Open{voyage, "C", 0, of_class}, kOperator);
    execute(Open{voyage, "D", 0, others}, kOperator);
  }
  for (int id = 0; id < 120; ++id) {
    Names stay = voyages;
    std::ranges::shuffle(stay, random);
    stay.resize(1 + random() % 4);
    std::string expected = "sold_out";
    for (unsigned i = 1; i <= 40 && expected == "sold_out"; ++i) {
      if (!std::ranges::all_of(stay, [&](const std::string& voyage) { return free[voyage].contains(i); })) continue;
      expected = "S" + std::to_string(i);
      for (const std::string& voyage : stay) free[voyage].erase(i);
    }
    const auto is_full = [&](const std::string& voyage) { return free[voyage].empty(); };
    if (expected == "sold_out" && std::ranges::none_of(stay, is_full)) expected = "no_single_suite";
    BOOST_REQUIRE(execute(Reserve{{stay, {}, "C"}, std::to_string(id)}) == expected);
  }
}

BOOST_AUTO_TEST_CASE(a_search_stops_at_the_budget_and_changes_nothing) {
  for (const char* voyage : {"odd", "even"}) execute(Open{voyage, "C", 201, {}}, kOperator);
  for (int i = 1; i <= 200; ++i)
    execute(Reserve{{{i % 2 == 0 ? "even" : "odd"}, "C-" + std::to_string(i)}, std::to_string(i)});
  machine.take_changed();
  const Reserve both{{{"odd", "even"}, {}, "C"}, "both"};
  const Applied stopped = apply(both, 1, 10);
  BOOST_TEST(stopped.is_over_budget);
  BOOST_TEST(stopped.extra_work == 10);
  BOOST_TEST(machine.take_changed().empty());
  BOOST_TEST(apply(both).extra_work == kWorkPerVoyage + 200 / kSearchStepsPerWork);
  BOOST_TEST(show("both").suite == "C-201");
}

// `free` has a bit for each free suite of each night. It tries every set of suites on every night.
std::optional<int> fewest_parts(const std::vector<unsigned>& free, int guests) {
  std::map<unsigned, int> parts{{0, 0}};  // by the suites of the last night
  for (const unsigned tonight : free) {
    std::map<unsigned, int> next;
    for (unsigned used = tonight; used != 0; used = (used - 1) & tonight) {
      if (std::popcount(used) != guests) continue;
      int& least = next[used] = INT_MAX;
      for (const auto& [before, count] : parts) least = std::min(least, count + std::popcount(used & ~before));
    }
    if (next.empty()) return std::nullopt;
    parts = next;
  }
  return std::ranges::min_element(parts, {}, [](const auto& entry) { return entry.second; })->second;
}

BOOST_AUTO_TEST_CASE(a_split_fits_and_has_the_fewest_changes) {
  std::mt19937 random(1);
  int splits = 0;
  for (int round = 1; round <= 1000; ++round) {
    const int guests = 1 + round % 3;
    const Names stay = nights(100 * round, 2 + round % 10), ids = nights(100 * round, guests);
    std::vector<unsigned> free;
    std::set<std::pair<std::string, std::string>> offered;
    for (const std::string& night : stay) {
      free.push_back(static_cast<unsigned>((random() | 1u << random() % 7) % 128));
      Names suites;
      for (int i = 0; i < 7; ++i) {
        if (free.back() >> i & 1) offered.emplace(night, suites.emplace_back("S" + std::to_string(3 * i)));
      }
      execute(Open{night, "C", 0, suites}, kOperator);
    }
    const Result result = ask(Party{stay, ids, "C", {}, {}});
    const std::optional<int> fewest = fewest_parts(free, guests);
    BOOST_REQUIRE(result.reason == (!fewest            ? Reason::sold_out
                                    : fewest == guests ? Reason::none
                                                       : Reason::no_single_suite));
    if (result.reason != Reason::no_single_suite) continue;
    ++splits;
    const auto& split = std::get<SplitView>(result.view);
    BOOST_REQUIRE(split.is_fewest);
    BOOST_REQUIRE(std::ssize(split.parts) == *fewest);
    std::map<BookingId, Names> covered;
    for (const SplitView::Part& part : split.parts) {
      for (const std::string& night : part.voyages)
        BOOST_REQUIRE(offered.erase({covered[part.booking].emplace_back(night), part.suite}) == 1);
    }
    for (const BookingId& id : ids) BOOST_REQUIRE(covered[id] == stay);
  }
  BOOST_TEST(splits > 300);
}

BOOST_AUTO_TEST_CASE(a_longer_stay_may_be_split_over_its_own_suite) {
  execute(Party{{"N1"}, {"a", "b", "c"}, "C", {}, {}});
  execute(Reserve{{{"N2"}, "C-2"}, "d"});
  const ChangeSuite longer{"b", nights(1, 2), {}, "C"};
  BOOST_TEST(std::get<SplitView>(ask(longer).view) == (SplitView{{{"b", "C-2", {"N1"}}, {"b", "C-1", {"N2"}}}}));
  execute(CloseSuite{"N1", "C-2"}, kOperator);
  BOOST_TEST(execute(longer) == "sold_out");
}

// No suite exists on two nights in a row, so the search passes over all suites for each night.
BOOST_AUTO_TEST_CASE(a_split_stays_within_the_budget) {
  const Reserve stay{{nights(10, 128), {}, "C"}, "a"};
  for (std::size_t night = 0; night < 128; ++night) {
    Names suites;
    for (std::size_t i = 0; i < kMaxNamesPerOpen; ++i) suites.push_back(std::to_string(2 * i + night % 2));
    execute(Open{stay.target.voyages[night], "C", 0, suites}, kOperator);
  }
  BOOST_TEST(apply(stay).extra_work > 127 * 90 / kSearchStepsPerWork);
  BOOST_TEST(apply(stay, 1, 1000).is_over_budget);
  const Applied party = apply(Party{stay.target.voyages, nights(1, 16), "C", {}, {}});
  BOOST_TEST(party.extra_work == kMaxExtraWork);
  BOOST_TEST(party.result == encode(Result{false, Reason::no_single_suite, {}}));  // the split is too long to keep

  CommandContext older{ClientId(1), ClientRole::writer, now};
  older.protocol_version = 6;
  const Bytes whole = machine.apply(encode(Party{stay.target.voyages, nights(1, 16), "C", {}, {}}), older).result;
  const SplitView split = std::get<SplitView>(decode_result(whole).value().view);
  BOOST_TEST(!split.is_fewest);
  BOOST_TEST(split.parts.size() == 16 * 128);
}

BOOST_AUTO_TEST_CASE(only_a_command_that_will_change_a_booking_is_a_follow_up) {
  const auto kind = [&](const Command& command, std::uint32_t client = 1) {
    return machine.follow_up(encode(command), {ClientId(client), ClientRole::writer, now});
  };
  execute(Party{{"N1"}, {"held", "paid"}, "C", {}, 60});
  execute(Confirm{"paid"});
  BOOST_TEST(kind(Confirm{"held"}) == FollowUp::finishes);
  BOOST_TEST(kind(Cancel{"paid"}) == FollowUp::finishes);
  BOOST_TEST(kind(Prolong{"held", 90}) == FollowUp::continues);
  BOOST_TEST(kind(Confirm{"held"}, kOther) == FollowUp::none);
  const Command others[] = {Confirm{"paid"}, Confirm{"none"}, Cancel{"none"}, Prolong{"held", 1},
                            Wait{"N1", "C", "new"}};
  for (const Command& command : others) BOOST_TEST(kind(command) == FollowUp::none);
  pass(60);
  BOOST_TEST(kind(Confirm{"held"}) == FollowUp::none);
}

BOOST_AUTO_TEST_CASE(only_the_same_command_of_the_owner_counts_as_a_repeat) {
  const Target stay{nights(1, 2), {}, "C"};
  execute(Hold{stay, "a", 60});
  execute(Open{"N1", "D", 1, {}}, kOperator);
  execute(Open{"N2", "D", 1, {}}, kOperator);
  for (int confirmed = 0; confirmed < 2; ++confirmed) {
    restart();
    BOOST_TEST(execute(Hold{stay, "a", 60}) == "again");
    BOOST_TEST(execute(Hold{{{"N2", "N1"}, "C-1"}, "a", 60}) == "again");
    for (const std::uint32_t client : {kOther, kOperator})
      BOOST_TEST(execute(Hold{stay, "a", 60}, client) == "booking_exists");
    const Command others[] = {Hold{stay, "a", 900},
                              Hold{stay, "a", 59},
                              Reserve{stay, "a"},
                              Hold{{nights(1, 1), {}, "C"}, "a", 60},
                              Hold{{nights(1, 3), {}, "C"}, "a", 60},
                              Hold{{nights(1, 2), "C-2"}, "a", 60},
                              Hold{{nights(1, 2), {}, "D"}, "a", 60},
                              Party{nights(1, 2), {"a", "b"}, "C", {}, 60},
                              Wait{"N1", "C", "a"}};
    for (const Command& other : others) BOOST_TEST(execute(other) == "booking_exists");
    execute(Confirm{"a"});
  }
  execute(Reserve{{{"N1"}, {}, "D"}, "b"});
  execute(Wait{"N1", "D", "w"});
  BOOST_TEST(execute(Wait{"N1", "D", "w"}) == "again");
  BOOST_TEST(execute(Wait{"N1", "D", "w"}, kOther) == "booking_exists");
  BOOST_TEST(execute(Wait{"N2", "D", "w"}) == "booking_exists");
  BOOST_TEST(execute(Reserve{{{"N1"}, {}, "D"}, "w"}) == "booking_exists");
}

BOOST_AUTO_TEST_CASE(prolong_only_ever_makes_a_hold_longer) {
  execute(Hold{{nights(1, 2), {}, "C"}, "a", 60});
  execute(Reserve{{{"N1"}, {}, "C"}, "r"});
  pass(50);
  BOOST_TEST(execute(Prolong{"a", 9}) == "hold_is_longer");
  BOOST_TEST(execute(Prolong{"a", 0}) == "malformed");
  BOOST_TEST(execute(Prolong{"a", kMaxHoldSeconds.default_value + 1}) == "malformed");
  BOOST_TEST(execute(Prolong{"a", 100}, kOther) == "not_permitted");
  BOOST_TEST(execute(Prolong{"r", 100}) == "not_held");
  restart();
  BOOST_TEST(execute(Prolong{"a", 100}) == "C-1");
  pass(99);
  BOOST_TEST(show("a").hold_expires_us.value() == now.value + kSecond);
  restart();
  BOOST_TEST(show("a").hold_expires_us.value() == now.value + kSecond);
  pass(1);
  BOOST_TEST(execute(Prolong{"a", 100}) == "hold_expired");
}

BOOST_AUTO_TEST_CASE(a_tombstone_stops_guarded_commands_for_the_window) {
  const Target any{{"N1"}, {}, "C"};
  const Guard guard{.unless_cancelled = true};
  execute(Reserve{any, "a", guard});
  execute(Cancel{"a"});
  BOOST_TEST(execute(Reserve{any, "a", guard}) == "C-1");  // a plain cancel leaves none
  execute(Cancel{"a", {}, true}, kOperator);
  BOOST_TEST(execute(Reserve{any, "a"}) == "C-1");
  execute(Cancel{"a"});
  pass(kIdempotencyWindow.default_value);
  restart();
  const Command late[] = {Reserve{any, "a", guard}, Hold{any, "a", 5, guard}, Wait{"N1", "C", "a", guard},
                          Party{{"N1"}, {"b", "a"}, "C", {}, {}, guard}};
  for (const Command& command : late) BOOST_TEST(execute(command) == "booking_cancelled");
  pass(1);
  BOOST_TEST(execute(Reserve{any, "a", guard}) == "C-1");
}

BOOST_AUTO_TEST_CASE(too_many_tombstones_stop_new_bookings_and_no_cancellation) {
  settings.set(kIdempotencyTableBytes, 1);
  for (const char* id : {"a", "b"}) execute(Reserve{{{"N1"}, {}, "C"}, id});
  BOOST_TEST(execute(Cancel{"a", {}, true}) == "C-1");
  BOOST_TEST(execute(Cancel{"b", {}, true}) == "C-2");
  BOOST_TEST(execute(Reserve{{{"N1"}, {}, "C"}, "c"}) == "too_many_tombstones");
  pass(kIdempotencyWindow.default_value + 1);
  BOOST_TEST(execute(Reserve{{{"N1"}, {}, "C"}, "c"}) == "C-1");
}

BOOST_AUTO_TEST_CASE(cancellations_stop_only_the_desks_that_made_them) {
  constexpr std::uint32_t kTableRecords = 100, kRecordBytes = 32 + ExpiringTable::kIndexBytes;
  settings.set(kIdempotencyTableBytes, kTableRecords * kRecordBytes);
  execute(Open{"V", "C", 1000, {}}, kOperator);
  const Target any{{"V"}, {}, "C"};
  for (const std::uint32_t desk : {3u, 4u, 5u}) {
    const Names ids = nights(static_cast<int>(1000 * desk), 2 * kTableRecords);
    for (const BookingId& id : ids) BOOST_REQUIRE(ask(Reserve{any, id}, desk).accepted);
    for (const BookingId& id : ids) BOOST_REQUIRE(ask(Cancel{id, {}, true}, desk).accepted);
    BOOST_TEST(execute(Reserve{any, "more"}, desk) == "too_many_tombstones");
  }

  restart();
  version = 6;
  BOOST_TEST(execute(Reserve{any, "a"}) == "too_many_tombstones");
  version = 7;
  std::uint32_t cancelled = 0;
  for (; cancelled < kTableRecords && ask(Reserve{any, "a"}).accepted; ++cancelled) execute(Cancel{"a", {}, true});
  BOOST_TEST(cancelled == kTableRecords / 5);  // one of four desks
}

BOOST_AUTO_TEST_CASE(one_desk_cannot_fill_a_waitlist) {
  execute(Party{{"N1"}, {"a", "b", "c"}, "C", {}, {}});
  for (const BookingId& id : nights(1, kMaxWaitingPerVoyage)) BOOST_REQUIRE(ask(Wait{"N1", "C", id}).accepted);
  restart();
  const Wait next{"N1", "C", "next"};
  BOOST_TEST(execute(next) == "waitlist_full");
  version = 6;
  BOOST_TEST(execute(next, kOther) == "waitlist_full");
  version = 7;
  BOOST_TEST(execute(next, kOther) == "accepted");

  for (const char* id : {"a", "N100", "N9000"}) execute(Cancel{id});
  BOOST_TEST(std::get<WaitView>(ask(Wait{"N1", "C", "last"}).view).place == kMaxWaitingPerVoyage - 1);
}

BOOST_DATA_TEST_CASE(expired_holds_displace_those_of_the_same_desk, boost::unit_test::data::make({6u, 7u}), protocol) {
  version = protocol;
  const Target any{{"N1"}, {}, "C"};
  execute(Hold{any, "other", 1}, kOther);
  pass(1);
  for (const BookingId& id : nights(1, kExpiredHoldsKept)) {
    execute(Hold{any, id, 1});
    pass(1);
  }
  restart();
  BOOST_TEST(execute(Confirm{"other"}, kOther) == (protocol == 7 ? "hold_expired" : "unknown_booking"));
  BOOST_TEST(execute(Confirm{"N1"}) == (protocol == 7 ? "unknown_booking" : "hold_expired"));
}

BOOST_AUTO_TEST_CASE(a_class_cannot_be_extended_to_fewer_suites) {
  BOOST_TEST(execute(Extend{"N1", "C", 2, {}}, kOperator) == "voyage_exists");
  BOOST_TEST(execute(Extend{"N1", "C", 3, {}}, kOperator) == "accepted");
}

BOOST_AUTO_TEST_SUITE_END()

}  // namespace
}  // namespace breakwater::booking::voyages_test
