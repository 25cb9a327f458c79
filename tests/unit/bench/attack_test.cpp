// Which guarantees a group violates under attack.
#include "bench/attack.hpp"

#include <boost/test/data/monomorphic.hpp>
#include <boost/test/data/test_case.hpp>
#include <boost/test/unit_test.hpp>
#include <ostream>

namespace breakwater::bench::bench_attack_test {
namespace {

constexpr std::uint64_t kMiB = 1 << 20;

// The baseline without a fault is 1,000 commands a second, and 10 ms.
struct Example {
  const char* name;
  Attacker attacker;
  double throughput_per_s;  // under attack
  std::uint64_t p99_us;     // under attack
  std::optional<double> settled_per_s;
  std::uint64_t memory_growth_bytes, last_view;
  std::vector<const char*> broken;  // one word from each violated guarantee, in order
};
std::ostream& operator<<(std::ostream& out, const Example& example) { return out << example.name; }

using enum Attacker;
const Example kExamples[] = {
    {"nothing happens", desks, 1000, 10'000, 1000, 0, 0, {}},
    {"half is enough", desks, 500, 30'000, 500, 256 * kMiB, 0, {}},
    {"less is not", desks, 499, 10'000, 499, 0, 0, {"throughput"}},
    {"nor what comes after a fall", backup, 300, 10'000, 1000, 0, 0, {"throughput"}},
    {"waiting too long", impersonator, 1000, 40'000, 1000, 0, 0, {"wait"}},
    {"growing too much", unauthenticated, 1000, 10'000, 1000, 257 * kMiB, 0, {"grew by 257 MiB"}},
    {"a client moves the group", desks, 1000, 10'000, 1000, 0, 2, {"views"}},
    {"a liar may", backup, 1000, 10'000, 1000, 0, 2, {}},
    {"a primary is replaced", primary, 300, 2'000'000, 1000, 0, 1, {}},
    {"and the group must recover", primary, 300, 2'000'000, {}, 0, 1, {"recover"}},
    {"to half at least", primary, 300, 2'000'000, 400, 0, 1, {"throughput"}},
    {"all at once", desks, 0, 5'000'000, {}, 900 * kMiB, 1, {"throughput", "wait", "grew", "1 view"}},
};

AttackResult result_of(const Example& example) {
  AttackResult result;
  result.attack.attacker = example.attacker;
  result.fault_free.throughput_per_s = 1000;
  result.fault_free.p99_us = 10'000;
  result.impact.throughput_per_s = example.throughput_per_s;
  result.impact.latency_us.add(example.p99_us, 100);
  result.impact.settled_per_s = example.settled_per_s;
  if (example.settled_per_s) {
    result.impact.settled_latency_us.emplace();
    result.impact.settled_latency_us->add(10'000, 100);
  }
  result.memory_growth_bytes = example.memory_growth_bytes;
  result.last_view = example.last_view;
  return result;
}

BOOST_AUTO_TEST_SUITE(promises_under_attack)

BOOST_DATA_TEST_CASE(are_kept_or_named, boost::unit_test::data::make(kExamples), example) {
  const std::vector<std::string> broken = violated_guarantees(result_of(example));
  BOOST_TEST_REQUIRE(broken.size() == example.broken.size());
  for (std::size_t i = 0; i < broken.size(); ++i) BOOST_TEST(broken[i].contains(example.broken[i]), broken[i]);
}

BOOST_AUTO_TEST_CASE(newcomers_get_in_where_it_matters) {
  AttackResult result = result_of(kExamples[0]);
  result.client_got_in = result.replica_got_in = true;
  BOOST_TEST(violated_guarantees(result).empty());
  result.client_got_in = result.replica_got_in = false;
  BOOST_TEST(violated_guarantees(result).size() == 2u);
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
