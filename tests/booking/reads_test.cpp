// What a booking machine answers without a command of its own.
#include <boost/test/unit_test.hpp>

#include "booking/booking_machine.hpp"
#include "tests/support/assertions.hpp"

namespace breakwater::booking::booking_reads_test {
namespace {

constexpr std::uint64_t kSecond = 1'000'000;  // agreed time counts microseconds

CommandContext context_at(std::uint64_t now_us) { return {ClientId(0), ClientRole::operator_role, AgreedTime(now_us)}; }

BOOST_AUTO_TEST_SUITE(booking_reads)

BOOST_AUTO_TEST_CASE(a_read_sees_due_holds_as_over_and_changes_nothing) {
  const std::uint64_t now = 1000 * kSecond, due = now + 10 * kSecond;
  BookingMachine machine;
  const Target any{{"V"}, std::nullopt, "C"};
  for (const Command& command :
       {Command(Open{"V", "C", 3, {}}), Command(Reserve{any, "1", {}}), Command(Hold{any, "3", 10, {}})}) {
    BOOST_REQUIRE(machine.apply_command(command, context_at(now)).accepted);
  }
  machine.take_changed();

  const std::vector<Bytes> questions{
      encode(Show{"V", std::nullopt, std::nullopt}), encode(Show{"V", "C-2", std::nullopt}),
      encode(Show{std::nullopt, std::nullopt, "1"}), encode(Show{std::nullopt, std::nullopt, "3"}),
      encode(Show{std::nullopt, std::nullopt, "4"})};
  const auto read_all = [&](std::uint64_t now_us) {
    std::vector<Bytes> answers;
    for (const Bytes& question : questions) answers.push_back(machine.read(question, context_at(now_us)).result);
    return answers;
  };
  const std::vector<Bytes> before = read_all(due - 1), after = read_all(due);
  BOOST_TEST(before == read_all(now));
  BOOST_TEST(before != after);
  BOOST_TEST(machine.take_changed().empty());
  // The answers must equal those of commands at that time, which let the hold expire.
  for (std::size_t i = 0; i < questions.size(); ++i) {
    BOOST_TEST(machine.apply(questions[i], context_at(due)).result == after[i]);
  }
  BOOST_TEST(machine.take_changed().size() == 1u);
}

BOOST_AUTO_TEST_SUITE_END()

}  // namespace
}  // namespace breakwater::booking::booking_reads_test
