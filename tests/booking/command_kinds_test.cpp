// What must hold for every kind of booking command. A new kind is tested without a change here.
#include <boost/test/unit_test.hpp>
#include <set>
#include <utility>

#include "lab/scenario/draw/draw.hpp"
#include "tests/support/assertions.hpp"
#include "tests/support/sample_commands.hpp"

namespace breakwater::booking::command_kinds_test {
namespace {

// Converts to any member, and to an optional one through its value.
template <class C>
struct AnyMember {
  template <class T>
    requires(!std::is_same_v<T, C> && !requires(T t) { t.has_value(); })
  operator T() const {
    std::unreachable();
  }
};

// A struct takes as many initializers as it has members.
template <class C, class... Given>
constexpr std::size_t members_of() {
  if constexpr (requires { C{Given{}..., AnyMember<C>{}}; }) return members_of<C, Given..., AnyMember<C>>();
  else return sizeof...(Given);
}

BOOST_AUTO_TEST_SUITE(command_kinds)

BOOST_AUTO_TEST_CASE(each_kind_has_its_own_number_and_one_encoding) {
  std::set<std::uint8_t> numbers = {kGuardNumber};
  for (const Command& command : sample_commands()) {
    BOOST_TEST_INFO_SCOPE(kind_of(command));
    BOOST_TEST(numbers.insert(describe_kind(command).number).second);
    Bytes bytes = encode(command);
    BOOST_TEST(decode_command(bytes) == command);
    for (std::size_t size = 0; size < bytes.size(); ++size) BOOST_TEST(!decode_command(ByteView(bytes).first(size)));
    bytes.push_back(0);
    BOOST_TEST(!decode_command(bytes));
  }
}

BOOST_AUTO_TEST_CASE(no_member_is_missing_from_a_list_of_fields) {
  for_each_kind([]<class C>(std::type_identity<C>) {
    C c;
    std::size_t listed = requires { c.guard; } ? 1 : 0, members = members_of<C>();
    if (requires { c.target; }) members += members_of<Target>() - 1;
    C::fields(c, [&](const Field&, auto&) { ++listed; });
    BOOST_TEST(listed == members, "fields() of " << C::kKind.name << " lacks a member");
  });
}

BOOST_AUTO_TEST_CASE(the_simulator_sends_each_kind) {
  // Each world begins with `open`. The other two only read, and control_plane_test.cpp covers them.
  std::set<std::uint8_t> planned = {Open::kKind.number, ShowShard::kKind.number, ShowEpoch::kKind.number};
  for (std::uint64_t seed = 1; seed <= 200; ++seed) {
    for (const scenario::Step& step : scenario::draw_scenario(seed, {}).steps) {
      if (const auto* book = std::get_if<scenario::Book>(&step.action))
        planned.insert(describe_kind(book->command).number);
    }
  }
  for (const Command& command : sample_commands()) {
    BOOST_TEST(planned.contains(describe_kind(command).number),
               "lab/scenario/draw/commands.cpp never sends " << kind_of(command));
  }
}

BOOST_AUTO_TEST_SUITE_END()

}  // namespace
}  // namespace breakwater::booking::command_kinds_test
