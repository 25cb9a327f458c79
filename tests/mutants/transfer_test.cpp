// The directed scenario for the mutant of state transfer.
#include <boost/test/unit_test.hpp>

#include "tests/mutants/fixture.hpp"

namespace breakwater::testing::transfer_test {

BOOST_AUTO_TEST_SUITE(directed)

// A replica missed a log window, and the first donor that it hears lies.
BOOST_AUTO_TEST_CASE(one_donor_trusted) {
  ClusterOptions options;
  options.byzantine[2] = "bad-transfer";
  Fixture fixture(options);
  const auto book = [&](std::uint64_t from, std::uint64_t to) {
    for (std::uint64_t i = from; i < to; ++i) {
      fixture.reserve(1 + i % 16, 100 + i);
      fixture.settles();
    }
  };
  fixture.open_voyage();
  book(0, 8);
  fixture.cluster.host(3).crash();
  book(8, 60);
  bool has_lied = false;
  fixture.set_filter([&](ReplicaId from, ReplicaId, const Message& m) {
    if (m.kind() != MessageKind::state_answer) return m.kind() != MessageKind::decided_slot;
    has_lied |= from == ReplicaId(2) && static_cast<const StateAnswer&>(m).part == StatePart::bucket;
    return from == ReplicaId(2) || has_lied;
  });
  fixture.cluster.host(3).restart();
  fixture.cluster.run_for(5'000);
  fixture.set_filter([](ReplicaId, ReplicaId, const Message& m) { return m.kind() != MessageKind::state_answer; });
  book(60, 70);  // pass a checkpoint: a false state shows there, and no donor can fix it
  fixture.check_safe_and_live();
  fixture.clear_filter();
  book(70, 80);
  fixture.check_safe_and_live();
}

BOOST_AUTO_TEST_SUITE_END()

}  // namespace breakwater::testing::transfer_test
