// How many copies of the state the readers of /v1/checkpoint keep alive.
#include "gateway/feed/state_snapshot.hpp"

#include <boost/test/unit_test.hpp>

#include "tests/support/assertions.hpp"

namespace breakwater::feed::snapshot_cache_test {

// A busy gateway whose journal keeps 100 slots.
struct Gateway {
  void pass(std::uint64_t slots, std::chrono::seconds time) {
    span = {span.pruned_to + slots, span.last + slots};
    now += time;
  }
  std::shared_ptr<const SnapshotCache::Entry> read() { return cache.get(span, now); }
  std::ptrdiff_t alive() const { return std::ranges::count(made, false, &std::weak_ptr<StateSnapshot>::expired); }

  Journal::Span span{0, 100};
  SnapshotCache::Clock::time_point now;
  std::vector<std::weak_ptr<StateSnapshot>> made;
  SnapshotCache cache{[this] {
    const auto snapshot = std::make_shared<StateSnapshot>();
    snapshot->end.slot = span.last;
    made.push_back(snapshot);
    return snapshot;
  }};
};

BOOST_FIXTURE_TEST_SUITE(snapshot_cache, Gateway)

BOOST_AUTO_TEST_CASE(readers_share_a_snapshot_until_it_is_old) {
  const auto first = read();
  pass(10, SnapshotCache::kLifetime / 2);
  BOOST_TEST(read() == first);
  pass(10, SnapshotCache::kLifetime / 2);
  const auto second = read();
  BOOST_TEST(second->snapshot->end.slot == span.last);
  pass(10, SnapshotCache::kLifetime);
  BOOST_TEST(read() == second);  // a third would cut off the first reader without need
  BOOST_TEST(first->snapshot != nullptr);
}

BOOST_AUTO_TEST_CASE(readers_that_never_finish_keep_two_alive) {
  std::vector<std::shared_ptr<const SnapshotCache::Entry>> readers;
  for (int i = 0; i < 20; ++i) {
    readers.push_back(read());
    BOOST_TEST(readers.back()->snapshot->end.slot >= span.pruned_to);
    BOOST_TEST(alive() <= 2);
    pass(60, SnapshotCache::kLifetime);
  }
  BOOST_TEST(made.size() > 5u);
}

BOOST_AUTO_TEST_SUITE_END()

}  // namespace breakwater::feed::snapshot_cache_test
