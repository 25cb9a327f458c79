// What happens when a service throws.
#include "replica/command_failure.hpp"

#include <boost/test/unit_test.hpp>

#include "crypto/batch.hpp"
#include "replica/application.hpp"
#include "tests/support/assertions.hpp"

namespace breakwater::command_failure_test {
namespace {

struct Fragile final : TextStateMachine {
  std::string run(const std::string& command, const CommandContext&) override {
    if (command == "show") return get("a").value_or("-") + get("b").value_or("-") + get("c").value_or("-");
    if (command == "fill") return put("a", "1") && put("b", "2") ? "filled" : "";
    erase("b");
    BOOST_REQUIRE(put("a", "3"));
    BOOST_REQUIRE(put("a", "4"));
    BOOST_REQUIRE(put("c", "5"));
    if (command == "memory") throw std::bad_alloc();
    if (command == "number") throw 7;
    return std::to_string(std::stoi(command));
  }
};

BOOST_AUTO_TEST_CASE(an_exception_is_a_result_without_writes_unless_memory_ran_out) {
  Roster roster;
  roster.add_client(ClientId(1), {PublicKey{}, ClientRole::writer});
  Fragile machine;
  Application application(machine, roster, {});
  std::uint64_t slot = 0;
  const auto send = [&](std::string_view command) {
    const auto request = std::make_shared<const Request>(
        make_request(ClientId(1), RequestNumber(++slot), encode_commands({to_bytes(command)}), {}));
    const auto answers =
        application.apply({SequenceNumber(slot), ViewNumber(0), make_batch(AgreedTime(1), {request}), false});
    return std::string(as_text(answers.at(0).results.views().at(0)));
  };
  send("fill");
  for (const char* command : {"word", "number"}) BOOST_TEST(send(command) == "failed");
  BOOST_TEST(send("show") == "12-");
  BOOST_CHECK_EXCEPTION(send("memory"), CommandFailure, [](const CommandFailure& failure) {
    return failure.is_out_of_memory() &&
           std::string_view(failure.what()).starts_with("in slot 5, the command \"memory\"");
  });
}

}  // namespace
}  // namespace breakwater::command_failure_test
