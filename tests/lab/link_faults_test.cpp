// Links that fault injection has made slow, thin or lossy.
#include <boost/test/unit_test.hpp>

#include "lab/injection/link_faults.hpp"
#include "tests/support/assertions.hpp"

namespace breakwater::link_faults_test {
namespace {

using namespace std::chrono_literals;

constexpr ReplicaId kOne{1}, kTwo{2};

BOOST_AUTO_TEST_SUITE(link_faults)

BOOST_AUTO_TEST_CASE(a_thin_link_sends_one_frame_after_the_other) {
  LinkFaults links(1);
  links.set({{{kOne, {.delay_ms = 5, .kbit_per_s = 800}}}});
  const LinkFaults::Clock::time_point start;
  for (int i = 0; i < 10; ++i) links.hold(kOne, Bytes(1000), start);
  int arrived = 0;
  links.release(start + 44ms, [&](ReplicaId, ByteView) { ++arrived; });
  BOOST_TEST(arrived == 3);
  BOOST_TEST(links.due() == start + 45ms);
}

BOOST_AUTO_TEST_CASE(a_faulty_link_delays_and_loses_but_keeps_the_order) {
  LinkFaults links(1);
  links.set({{{kOne, {.delay_ms = 50, .jitter_ms = 20, .loss_ppm = 250'000}}, {kTwo, kCut}}});
  const LinkFaults::Clock::time_point start;
  for (std::uint32_t i = 0; i < 1000; ++i) {
    for (const ReplicaId to : {kOne, kTwo}) links.hold(to, Writer().u32(i).bytes(), start);
  }
  std::vector<std::uint32_t> arrived;
  const LinkFaults::Send arrive = [&](ReplicaId, ByteView frame) { arrived.push_back(Reader(frame).u32()); };
  links.release(start + 49ms, arrive);
  BOOST_TEST(arrived.empty());
  BOOST_TEST(links.due() >= start + 50ms);
  links.release(start + 70ms, arrive);
  BOOST_TEST(arrived.size() > 700);
  BOOST_TEST(arrived.size() < 800);
  BOOST_TEST(std::ranges::is_sorted(arrived));
  links.set({{{kOne, {}}}});
  BOOST_TEST(!links.is_faulty(kOne));
  BOOST_TEST(links.is_cut(kTwo));
}

BOOST_AUTO_TEST_SUITE_END()

}  // namespace
}  // namespace breakwater::link_faults_test
