// Which guarantees a group violates under attack.
#include "bench/attack.hpp"

#include <boost/test/data/monomorphic.hpp>
#include <boost/test/data/test_case.hpp>
#include <boost/test/unit_test.hpp>
#include <functional>
#include <ostream>

namespace breakwater::bench::bench_attack_test {
namespace {

constexpr std::uint64_t kMiB = 1 << 20;

// Four honest clients get 1,000 commands a second without a fault, and the bound is 5 s.
struct Example {
  const char* attack;
  std::uint64_t throughput_per_s;
  std::vector<const char*> broken;  // some words from each violated guarantee, in order
  std::function<void(AttackResult&)> change = [](AttackResult&) {};
};
std::ostream& operator<<(std::ostream& out, const Example& example) { return out << example.attack; }

const Example kExamples[] = {
    {"slow", 500, {}},
    {"slow", 499, {"throughput"}},
    {"favour", 499, {"need 50"}},
    {"flood-good", 400, {}},
    {"flood-good", 399, {"need 40"}},
    {"flood-four", 250, {}},
    {"flood-four", 249, {"need 25"}},
    {"connections", 1, {}},
    {"handshakes", 1, {"got no answer"}, [](auto& r) { r.attacked.window.unanswered = 1; }},
    {"silent", 1000, {}, [](auto& r) { r.attacked.window.latency_us.add(5'000'000); }},
    {"silent", 1000, {"waited 5001 ms"}, [](auto& r) { r.attacked.window.latency_us.add(5'001'000); }},
    {"silent", 1000, {"rotate"}, [](auto& r) { r.has_rotated = false; }},
    {"equivocate", 1000, {"states"}, [](auto& r) { r.states_differ = true; }},
    {"equivocate", 1000, {"wrong result"}, [](auto& r) { r.attacked.window.refused = 1; }},
    {"corrupt", 1000, {"1 correct replica stopped"}, [](auto& r) { r.stopped_replicas = 1; }},
    {"far-behind", 1000, {}, [](auto& r) { r.attacked.memory_growth_bytes = 256 * kMiB; }},
    {"far-behind", 1000, {"grew by 257 MiB"}, [](auto& r) { r.attacked.memory_growth_bytes = 257 * kMiB; }},
    {"view-flood", 1000, {}, [](auto& r) { r.views = 4; }},
    {"questions", 0, {"throughput", "2 views"}, [](auto& r) { r.views = 2; }},
};

AttackResult result_of(const Example& example) {
  AttackResult result;
  result.attack = *find_attack(example.attack);
  result.honest_clients = 4;
  result.bound = std::chrono::seconds(5);
  result.has_rotated = true;
  result.fault_free.window.seconds = result.attacked.window.seconds = 1;
  result.fault_free.window.commands = 1000;
  result.attacked.window.commands = example.throughput_per_s;
  example.change(result);
  return result;
}

BOOST_AUTO_TEST_SUITE(promises_under_attack)

BOOST_DATA_TEST_CASE(are_kept_or_named, boost::unit_test::data::make(kExamples), example) {
  const std::vector<std::string> broken = violated_guarantees(result_of(example));
  BOOST_TEST_REQUIRE(broken.size() == example.broken.size());
  for (std::size_t i = 0; i < broken.size(); ++i) BOOST_TEST(broken[i].contains(example.broken[i]), broken[i]);
}

BOOST_AUTO_TEST_CASE(two_of_three_pairs_decide_a_close_result) {
  const auto holds = [](const std::vector<std::uint64_t>& throughputs, bool states_differ = false) {
    std::size_t pairs = 0;
    const AttackResult result = decisive_result([&] {
      return result_of({"slow", throughputs.at(pairs++), {}, [&](auto& r) { r.states_differ = states_differ; }});
    });
    BOOST_TEST(result.shares_of_pairs.size() == throughputs.size());
    return violated_guarantees(result).empty();
  };
  BOOST_TEST((holds({700}) && holds({510, 510}) && holds({490, 700, 510})));
  BOOST_TEST((!holds({300}) && !holds({490, 490}) && !holds({510, 300, 490})));
  BOOST_TEST((!holds({510}, true) && !holds({490}, true)));
}

BOOST_AUTO_TEST_CASE(attacks_are_chosen_by_name) {
  BOOST_TEST(choose_attacks("").size() == attacks().size());
  BOOST_TEST(choose_attacks("flood").size() == 4u);
  BOOST_TEST(choose_attacks("flood-*d").size() == 2u);
  BOOST_TEST(choose_attacks("polite").empty());
}

BOOST_AUTO_TEST_CASE(the_honest_load_is_the_groups_unless_the_attack_has_its_own) {
  for (const Attack& attack : attacks()) {
    const std::uint32_t outstanding = group_under(attack, product()).outstanding;
    BOOST_TEST(outstanding == (attack.outstanding == 0 ? product().outstanding : attack.outstanding));
  }
}

BOOST_AUTO_TEST_SUITE_END()

}  // namespace
}  // namespace breakwater::bench::bench_attack_test
