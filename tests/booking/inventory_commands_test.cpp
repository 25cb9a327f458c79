// The commands of a booking site, against the audit's own models, across checkpoints.
#include <boost/test/unit_test.hpp>

#include "audit/models/occupancy.hpp"
#include "audit/models/permissions.hpp"
#include "booking/booking_machine.hpp"
#include "booking/results.hpp"
#include "lab/scenario/draw/draw.hpp"
#include "tests/support/assertions.hpp"
#include "tests/support/occupied_suites.hpp"

namespace breakwater::booking::inventory_commands_test {
namespace {

struct Site {
  Result execute(const Command& command, std::uint32_t client = 1) {
    const ClientRole role = client == 0 ? ClientRole::operator_role : ClientRole::writer;
    const CommandContext context{ClientId(client), role, now, kMaxExtraWork, {}, protocol_version};
    const Result result = decode_result(machine.apply(encode(command), context).result).value();
    occupancy.at_time(now);
    rights.at_time(now);
    BOOST_REQUIRE(occupancy.note(command, result).empty());
    BOOST_REQUIRE(!rights.note({context.client, role}, command, result));
    return result;
  }
  std::string suite_of(std::uint64_t number) {
    const Result shown = execute(Show{{}, {}, std::to_string(number)});
    return std::holds_alternative<BookingView>(shown.view) ? std::get<BookingView>(shown.view).suite : "";
  }
  // Goes on from its own leaves, as after a restart.
  void reload(bool backwards) {
    for (const Bytes& key : machine.take_changed()) {
      if (const auto value = machine.leaf(key)) leaves[key] = *value;
      else leaves.erase(key);
    }
    machine.clear();
    std::vector<std::pair<Bytes, Bytes>> all(leaves.begin(), leaves.end());
    if (backwards) std::ranges::reverse(all);
    for (const auto& [key, value] : all) BOOST_REQUIRE(machine.load_leaf(key, value));
    BOOST_REQUIRE(machine.finish_loading());
    for (const auto& [key, value] : all) BOOST_REQUIRE(machine.leaf(key) == value);
  }

  BookingMachine machine;
  audit::OccupancyModel occupancy;
  audit::PermissionModel rights;
  std::map<Bytes, Bytes> leaves;
  AgreedTime now{1};
  std::uint32_t protocol_version = kOldestProtocolVersion;
};

BOOST_AUTO_TEST_SUITE(inventory_commands)

BOOST_FIXTURE_TEST_CASE(a_command_is_malformed_before_its_first_version, Site) {
  execute(Open{"V", "C", 1, {}}, 0);
  protocol_version = Wait::kKind.since_protocol_version - 1;
  BOOST_TEST(execute(Wait{"V", "C", "1"}) == refused(Reason::malformed));
  ++protocol_version;
  BOOST_TEST(execute(Wait{"V", "C", "1"}) != refused(Reason::malformed));
}

BOOST_FIXTURE_TEST_CASE(a_refused_change_or_party_changes_nothing, Site) {
  execute(Open{"V", "C", 3, {}}, 0);
  execute(Party{{"V"}, {"1", "2"}, "C", {}, {}});
  machine.take_changed();
  BOOST_TEST(execute(ChangeSuite{"1", {}, "C-2", {}}).reason == Reason::suite_taken);
  BOOST_TEST(execute(ChangeSuite{"1", {}, "C-3", {}}, 2).reason == Reason::not_permitted);
  BOOST_TEST(execute(Party{{"V"}, {"3", "4"}, "C", {}, {}}).reason == Reason::sold_out);
  BOOST_TEST(execute(Party{{"V"}, {"3", "4"}, {}, {"C-3", "C-1"}, {}}).reason == Reason::suite_taken);
  BOOST_TEST(execute(Party{{"V"}, {"3", "2"}, "C", {}, {}}).reason == Reason::booking_exists);
  BOOST_TEST(machine.take_changed().empty());
}

BOOST_FIXTURE_TEST_CASE(every_way_to_free_a_suite_serves_the_waitlist_in_order, Site) {
  execute(Open{"V", "C", 4, {}}, 0);
  execute(Open{"V", "D", 1, {}}, 0);
  execute(CloseSuite{"V", "C-4"}, 0);
  execute(Party{{"V"}, {"1", "2"}, "C", {}, {}});
  execute(Hold{{{"V"}, {}, "C"}, "3", 1});
  for (const std::uint64_t number : {90u, 80u, 70u, 60u, 50u, 40u}) execute(Wait{"V", "C", std::to_string(number)}, 2);
  reload(true);
  execute(Cancel{"1"});
  BOOST_TEST(execute(Reserve{{{"V"}, "C-1", {}}, "1"}).reason == Reason::suite_taken);
  execute(ChangeSuite{"2", {}, {}, "D"});
  BOOST_TEST(!machine.is_overdue(now));
  now = AgreedTime(2'000'000);
  BOOST_TEST(machine.is_overdue(now));
  execute(ReopenSuite{"V", "C-4"}, 0);
  execute(Extend{"V", "C", 5, {}}, 0);
  for (std::uint64_t i = 1; i <= 5; ++i) BOOST_TEST(suite_of(100 - 10 * i) == "C-" + std::to_string(i));
  BOOST_TEST(std::get<WaitView>(execute(Show{{}, {}, "40"}).view).place == 1u);
}

BOOST_FIXTURE_TEST_CASE(a_closed_voyage_leaves_only_its_name, Site) {
  execute(Open{"V", "C", 2, {}}, 0);
  execute(Hold{{{"V"}, {}, "C"}, "1", 1});
  now = AgreedTime(2'000'000);
  execute(Party{{"V"}, {"2", "3"}, "C", {}, 60});
  execute(CloseSuite{"V", "C-1"}, 0);
  execute(Wait{"V", "C", "4"});
  reload(false);
  BOOST_TEST(execute(CloseVoyage{"V"}).reason == Reason::not_permitted);
  BOOST_TEST(std::get<ClosedView>(execute(CloseVoyage{"V"}, 0).view).bookings == 2u);
  reload(false);
  BOOST_TEST(machine.inventory().table().size() == 1);
  BOOST_TEST(machine.bookings().table().size() == 0);
  BOOST_TEST(execute(Open{"V", "C", 2, {}}, 0).reason == Reason::voyage_closed);
}

BOOST_AUTO_TEST_CASE(the_model_objects_when_a_waiter_is_served_out_of_turn) {
  audit::OccupancyModel model;
  model.note(Open{"V", "C", 1, {}}, accepted(OpenView{"V", "C", 1}));
  const Result first = accepted(BookingView{"1", {"V"}, "C-1", "C", ClientId(1), SuiteState::reserved, {}});
  model.note(Reserve{{{"V"}, {}, "C"}, "1"}, first);
  for (const std::uint64_t number : {2u, 3u})
    model.note(Wait{"V", "C", std::to_string(number)},
               accepted(WaitView{std::to_string(number), "V", "C", ClientId(1), 1}));
  model.note(Cancel{"1"}, first);
  BOOST_TEST(
      model
          .note(Show{{}, {}, "3"}, accepted(BookingView{"3", {"V"}, "C-1", "C", ClientId(1), SuiteState::reserved, {}}))
          .size() == 1u);
}

BOOST_AUTO_TEST_CASE(the_machine_and_the_model_agree_after_every_random_command) {
  for (std::uint64_t seed = 1; seed <= 40; ++seed) {
    BOOST_TEST_INFO_SCOPE("seed " << seed);
    const scenario::Scenario drawn =
        scenario::draw_scenario(seed, {.commands = 300, .profile = scenario::Profile::calm, .has_site_commands = true});
    Site site;
    std::map<audit::SuiteId, BookingId> modelled;
    site.occupancy.on_change = [&](const audit::SuiteId& suite, const BookingId& id, bool gets) {
      if (gets) modelled[suite] = id;
      else modelled.erase(suite);
    };

    for (const scenario::Step& step : drawn.steps) {
      const auto* const book = std::get_if<scenario::Book>(&step.action);
      if (book == nullptr) continue;
      const std::uint64_t ms = step.when.value;
      site.now = AgreedTime(1000 * ms);
      site.execute(book->command, book->client.value);
      if (ms % 8 == 0) site.reload(ms % 16 == 0);
      std::map<audit::SuiteId, BookingId> occupied;
      for (const auto& one : occupied_suites(site.machine)) occupied[{one.voyage, one.suite}] = one.booking;
      BOOST_REQUIRE(occupied == modelled);
    }
  }
}

// A closed voyage leaves its entry in the hash table, and its number goes to another name.
BOOST_AUTO_TEST_CASE(voyages_are_found_while_others_open_and_close) {
  constexpr int kVoyages = 300;
  const auto name = [](int number) { return "V" + std::to_string(number); };
  Site site;
  std::vector<Bytes> sales;
  for (int i = 0; i < kVoyages; ++i)
    sales.push_back(encode(Reserve{{{name(i)}, std::nullopt, i % 2 ? "A" : "B"}, "1"}));
  const std::vector<ByteView> commands(sales.begin(), sales.end());
  for (int i = 0; i < kVoyages; ++i) {
    site.machine.prefetch(commands);  // for unknown, closed and sold-out voyages, and unknown classes
    BOOST_REQUIRE(site.execute(Open{name(i), "A", 1, {}}, 0).accepted);
    if (i % 5 == 0) BOOST_REQUIRE(site.execute(Reserve{{{name(i)}, std::nullopt, "A"}, name(i)}).accepted);
    if (i % 3 == 2) BOOST_REQUIRE(site.execute(CloseVoyage{name(i - 1)}, 0).accepted);
  }
  for (int i = 0; i < kVoyages; ++i) {
    const Voyage* const voyage = site.machine.inventory().find_voyage(name(i));
    BOOST_TEST((voyage != nullptr ? voyage->name() : "closed") == (i % 3 == 1 ? "closed" : name(i)));
  }
}

BOOST_AUTO_TEST_SUITE_END()

}  // namespace
}  // namespace breakwater::booking::inventory_commands_test
