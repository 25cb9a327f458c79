// The rule that replaces a connection whose peer stays silent.
#include "net/transport/link_watch.hpp"

#include <boost/test/unit_test.hpp>

#include "tests/support/assertions.hpp"

namespace breakwater::link_watch_test {
namespace {

using namespace std::chrono_literals;

// One open link, to replica 1.
struct WatchedLink {
  WatchedLink() { watch.check(open, now); }

  LinkWatch::Actions next() { return watch.check(open, now = watch.due()); }
  // Lets the peer stay silent until its link is replaced. Returns the number of pings before that.
  int pings_until_replaced() {
    int pings = 0;
    for (LinkWatch::Actions actions = next(); actions.replace.none() && pings < 1000; actions = next())
      pings += actions.ping[kPeer.value] ? 1 : 0;
    return pings;
  }

  const ReplicaId kPeer{1};
  const ReplicaSet open = ReplicaSet().set(kPeer.value);
  LinkWatch watch;
  LinkWatch::Clock::time_point now{1h};
};

BOOST_FIXTURE_TEST_SUITE(link_watch, WatchedLink)

BOOST_AUTO_TEST_CASE(a_peer_that_talks_is_never_pinged) {
  for (int second = 0; second < 100; ++second) {
    watch.answered(kPeer, now += 1s);
    BOOST_TEST(watch.check(open, now).ping.none());
  }
}

BOOST_AUTO_TEST_CASE(a_peer_that_answers_its_pings_keeps_its_link) {
  for (int round = 0; round < 100; ++round) {
    const LinkWatch::Actions actions = next();
    BOOST_TEST(actions.replace.none());
    if (actions.ping.any()) watch.answered(kPeer, now + 10ms);
  }
}

BOOST_AUTO_TEST_CASE(each_replacement_doubles_the_pings_up_to_the_bound) {
  for (const int pings : {3, 6, 12, 24, 24}) {
    const LinkWatch::Clock::time_point begun = now;
    BOOST_TEST(pings_until_replaced() == pings);
    BOOST_TEST((now - begun) / 1s <= LinkWatch::kLongestStall / 1s);
  }
}

BOOST_AUTO_TEST_CASE(only_a_connection_that_has_lasted_undoes_the_doubling) {
  pings_until_replaced();
  watch.answered(kPeer, now += 1s);
  BOOST_TEST(pings_until_replaced() == 2 * LinkWatch::kFewestPings);
  watch.answered(kPeer, now += LinkWatch::kProvenAfter);
  BOOST_TEST(pings_until_replaced() == LinkWatch::kFewestPings);
}

BOOST_AUTO_TEST_CASE(a_process_that_was_suspended_blames_no_link) {
  const LinkWatch::Actions actions = watch.check(open, now += 1h);
  BOOST_TEST(actions.ping == open);
  BOOST_TEST(actions.replace.none());
}

BOOST_AUTO_TEST_CASE(a_link_that_is_not_open_is_left_alone_and_then_begins_anew) {
  next();
  next();
  BOOST_TEST(watch.check({}, now += 1h).ping.none());
  BOOST_TEST(watch.due() == LinkWatch::Clock::time_point::max());
  watch.check(open, now);
  BOOST_TEST(pings_until_replaced() == LinkWatch::kFewestPings);
}

BOOST_AUTO_TEST_SUITE_END()

}  // namespace
}  // namespace breakwater::link_watch_test
