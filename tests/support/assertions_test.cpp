// Every other C++ test relies on assertions.hpp: a condition must hold exactly when it does in plain C++, and a failure
// must show its values.
#include "tests/support/assertions.hpp"

#include <chrono>
#include <map>
#include <optional>

#include "core/reject_reason.hpp"

namespace breakwater::assertions::assertions_test {

// These cases check with Boost's own BOOST_CHECK_EQUAL, which does not depend on the code under test.
#define EXPECT_OUTCOME(condition, expected) \
  BOOST_CHECK_EQUAL(outcome(static_cast<bool>(Start{} <=> condition)), expected)

std::string outcome(bool holds) { return (holds ? "holds" : "fails") + take_details(); }

BOOST_AUTO_TEST_SUITE(assertions)

BOOST_AUTO_TEST_CASE(each_comparison_holds_or_shows_both_sides) {
  EXPECT_OUTCOME(1 + 1 == 2, "holds");
  EXPECT_OUTCOME(1 + 1 == 3, "fails [2 != 3]");
  EXPECT_OUTCOME(2 != 2, "fails [2 == 2]");
  EXPECT_OUTCOME(2 < 2, "fails [2 >= 2]");
  EXPECT_OUTCOME(3 <= 2, "fails [3 > 2]");
  EXPECT_OUTCOME(2 > 2, "fails [2 <= 2]");
  EXPECT_OUTCOME(1 >= 2, "fails [1 < 2]");
  EXPECT_OUTCOME(false, "fails");

  const std::string text = "abc";
  EXPECT_OUTCOME(text.c_str() == "abc", "holds");
}

// The standard library can compare an optional or an expected with any type, and so also with an Operand.
BOOST_AUTO_TEST_CASE(an_optional_or_an_expected_may_stand_on_either_side) {
  const std::optional<int> empty, one = 1;
  EXPECT_OUTCOME(empty == empty, "holds");
  EXPECT_OUTCOME(empty != empty, "fails [nothing == nothing]");
  EXPECT_OUTCOME(empty >= one, "fails [nothing < 1]");
  EXPECT_OUTCOME(1 == empty, "fails [1 != nothing]");
  EXPECT_OUTCOME(one == std::nullopt, "fails [1 != nothing]");

  const std::expected<int, RejectReason> refused = std::unexpected(RejectReason::malformed);
  EXPECT_OUTCOME(refused == refused, "holds");
  EXPECT_OUTCOME(refused != refused, "fails [error malformed == error malformed]");
  EXPECT_OUTCOME(refused, "fails [error malformed]");
}

BOOST_AUTO_TEST_CASE(a_struct_is_printed_field_by_field) {
  using namespace std::chrono_literals;
  struct Sample {
    ReplicaId replica;
    Bytes bytes;
    std::variant<bool, std::chrono::milliseconds> timeout;
    std::map<int, std::string> names;
    bool operator==(const Sample&) const = default;
  };
  const Sample sample{ReplicaId(3), {0xab, 1}, 250ms, {{1, "a"}, {2, "b"}}};
  EXPECT_OUTCOME(sample == Sample{},
                 R"(fails [Sample{3, 0xab01, 0.25 s, {{1, "a"}, {2, "b"}}} != Sample{0, 0x, false, {}}])");
}

BOOST_AUTO_TEST_SUITE_END()

#undef EXPECT_OUTCOME

}  // namespace breakwater::assertions::assertions_test
