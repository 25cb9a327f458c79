// What must hold for every kind of booking command. A new kind is tested without a change here.
#include <boost/test/unit_test.hpp>
#include <set>

#include "sim/plan.hpp"
#include "tests/support/sample_commands.hpp"

namespace breakwater::booking::command_kinds_test {
namespace {

BOOST_AUTO_TEST_SUITE(command_kinds)

BOOST_AUTO_TEST_CASE(each_kind_has_its_own_number_and_one_encoding) {
  std::set<std::uint8_t> numbers = {kGuardNumber};
  for (const Command& command : sample_commands()) {
    BOOST_TEST_INFO_SCOPE(kind_of(command));
    BOOST_TEST(numbers.insert(describe_kind(command).number).second);
    Bytes bytes = encode(command);
    BOOST_TEST((decode_command(bytes) == command));
    for (std::size_t size = 0; size < bytes.size(); ++size) BOOST_TEST(!decode_command(ByteView(bytes).first(size)));
    bytes.push_back(0);
    BOOST_TEST(!decode_command(bytes));
  }
}

BOOST_AUTO_TEST_CASE(no_member_is_missing_from_a_list_of_fields) {
  for_each_kind([]<class C>(std::type_identity<C>) {
    C c;
    std::size_t bytes = requires { c.guard; } ? sizeof(Guard) : 0;
    C::fields(c, [&]<class T>(const Field&, T&) { bytes += std::max(sizeof(T), alignof(C)); });
    BOOST_TEST((std::is_empty_v<C> || bytes >= sizeof(C)), "fields() of " << C::kKind.name << " lacks a member");
  });
}

BOOST_AUTO_TEST_CASE(the_simulator_sends_each_kind) {
  std::set<std::string_view> planned = {Open::kKind.name};  // each world begins with it
  for (std::uint64_t seed = 1; seed <= 200; ++seed) {
    for (const sim::PlannedCommand& c : sim::make_plan(seed, {}).commands) planned.insert(kind_of(c.command));
  }
  for (const Command& command : sample_commands()) {
    BOOST_TEST(planned.contains(kind_of(command)), "sim/plan.cpp never sends " << kind_of(command));
  }
}

BOOST_AUTO_TEST_SUITE_END()

}  // namespace
}  // namespace breakwater::booking::command_kinds_test
