// Records that a booking machine refuses to load.
#include <boost/test/unit_test.hpp>

#include "booking/booking_machine.hpp"
#include "tests/support/assertions.hpp"

namespace breakwater::booking::booking_leaves_test {
namespace {

using Records = std::map<std::string, Bytes>;

bool loads(const Records& inventory, const Records& bookings = {}) {
  BookingMachine machine;
  for (const auto& [prefix, records] : {std::pair("bi", inventory), std::pair("bb", bookings)}) {
    StateTable table(prefix);
    for (const auto& [key, value] : records) table.put(key, value);
    for (const Bytes& key : table.take_changed()) BOOST_REQUIRE(machine.load_leaf(key, table.leaf(key).value()));
  }
  return machine.finish_loading();
}

std::string key(char kind, std::uint64_t voyage, std::uint32_t suite) {
  return kind + std::string(as_text(Writer().ordered_u64(voyage << 32 | suite).bytes()));
}

Bytes names(std::initializer_list<std::string_view> all) {
  Writer out;
  for (const std::string_view name : all) out.u8(static_cast<std::uint8_t>(name.size())).raw(as_bytes(name));
  return out.take();
}

Bytes booking_on(const Legs& legs, int state = static_cast<int>(BookingState::reserved)) {
  Writer out;
  out.varint(state).varint(1).varint(0).varint(0);
  for (const Leg& leg : legs) out.varint(leg.voyage).varint(leg.suite);
  return out.take();
}

}  // namespace

BOOST_AUTO_TEST_SUITE(booking_leaves)

BOOST_AUTO_TEST_CASE(an_inventory_that_no_commands_lead_to_is_refused) {
  const Records::value_type first{key('a', 0, 0), names({"V", "C", "C-2", "C-10"})};
  BOOST_TEST(loads({first, {key('a', 0, 2), names({"V", "C", "C-3"})}, {key('x', 0, 2), {}}, {"vW", {}}}));
  const Records wrong = {{key('a', 0, 1), names({"V", "C", "C-3"})},
                         {key('a', 0, 2), names({"V", "D", "C-2"})},
                         {key('a', 1, 0), names({"V", "C", "C-3"})},
                         {key('a', 2, 0), names({"W", "C", "C-10", "C-2"})},
                         {key('a', 3, 0), names({"W", "", "C-1"})},
                         {key('a', 4, 0), names({"W", "C"})},
                         {key('a', kMaxOpenVoyages, 0), names({"W", "C", "C-1"})},
                         {key('x', 0, 2), {}},
                         {key('x', 1, 0), {}},
                         {"vV", {}},
                         {"", {}}};
  for (const auto& record : wrong) BOOST_TEST(!loads({first, record}), to_hex(as_bytes(record.first)));
  BOOST_TEST(!loads({first, {key('a', 0, 2), names({"W", "C", "C-3"})}}));
}

BOOST_AUTO_TEST_CASE(bookings_that_do_not_fit_are_refused) {
  const Records inventory = {{key('a', 0, 0), names({"V", "C", "C-1", "C-2"})},
                             {key('a', 2, 0), names({"W", "C", "C-1"})}};
  constexpr int kWaiting = static_cast<int>(BookingState::waiting);
  BOOST_TEST(loads(inventory, {{"A-1", booking_on({{0, 0}, {2, 0}})}, {"2", booking_on({{2, 0}}, kWaiting)}}));
  BOOST_TEST(!loads(inventory, {{"A 1", booking_on({{0, 0}})}}));
  BOOST_TEST(!loads(inventory, {{"1", booking_on({{0, 0}, {2, 0}})}, {"2", booking_on({{2, 0}})}}));
  for (const Bytes& wrong : {Bytes(), booking_on({}), booking_on({{1, 0}}), booking_on({{0, 2}}),
                             booking_on({{0, 0}, {0, 1}}), booking_on({{0, 0}}, 0), booking_on({{0, 0}}, 6),
                             booking_on({{0, 1}}, kWaiting), booking_on({{0, 0}, {2, 0}}, kWaiting)})
    BOOST_TEST(!loads(inventory, {{"1", wrong}}), to_hex(wrong));
}

BOOST_AUTO_TEST_SUITE_END()

}  // namespace breakwater::booking::booking_leaves_test
