// Peers' requests are answered in turn and within a budget. Each peer is charged for its own requests.
#include "replica/peer_service.hpp"

#include <boost/test/unit_test.hpp>

#include "core/transfer_messages.hpp"
#include "crypto/authenticator.hpp"

namespace breakwater::peer_service_test {
namespace {

const ReplicaId kByzantine(1), kHonest(3);

Verified<MessagePtr> question_of(ReplicaId peer) {
  const MessagePtr question = std::make_shared<StateRequest>(peer, 1, SequenceNumber(128), StatePart::bucket,
                                                             std::vector<StateRequest::Want>{{0, {}}});
  return std::move(*ChannelAuthenticator().authenticate(question, peer).good);
}

BOOST_AUTO_TEST_SUITE(peer_service)

BOOST_AUTO_TEST_CASE(a_tick_has_a_budget) {
  PeerService service;
  for (int i = 0; i < 100; ++i) BOOST_REQUIRE(service.ask(question_of(kHonest)));
  constexpr int kTicks = 10;
  std::size_t served = 0;
  for (int i = 0; i < kTicks; ++i, service.tick()) {
    while (service.next()) {
      service.charge(kHonest, 100'000);
      served += 100'000 + kAnswerCost;
    }
  }
  BOOST_TEST(served <= (kTicks + 1) * kServicePerTick);
  BOOST_TEST(served >= (kTicks - 1) * kServicePerTick);
}

// A transfer has two requests in flight. A liar keeps sending the costliest requests, which return nothing.
BOOST_AUTO_TEST_CASE(requests_that_return_nothing_do_not_starve_other_peers) {
  PeerService service;
  std::size_t honest_bytes = 0, in_flight = 0;
  constexpr int kTicks = 1000;
  for (int i = 0; i < kTicks; ++i, service.tick()) {
    for (; in_flight < 2; ++in_flight) BOOST_REQUIRE(service.ask(question_of(kHonest)));
    for (int k = 0; k < 50; ++k) service.ask(question_of(kByzantine));
    while (const auto turn = service.next()) {
      const bool is_honest = turn->peer == kHonest;
      service.charge(turn->peer, is_honest ? 100'000 : kStateChunkBytes);
      if (!is_honest) continue;
      honest_bytes += 100'000;
      --in_flight;
    }
  }
  BOOST_TEST(honest_bytes >= kTicks * kServicePerTick * 4 / 10);
  BOOST_TEST(service.waiting() <= kMaxWaitingPeerQueries);
}

BOOST_AUTO_TEST_CASE(a_flood_of_questions_displaces_itself) {
  PeerService service;
  bool dropped = false;
  for (std::size_t i = 0; i < 2 * kMaxWaitingPeerQueries; ++i)
    dropped = !service.ask(question_of(kByzantine)) || dropped;
  BOOST_TEST(dropped);
  service.ask(question_of(kHonest));
  service.ask(ArchiveRead{kHonest, SequenceNumber(1), SequenceNumber(9)});
  std::size_t honest = 0;
  while (const auto turn = service.next()) {
    honest += turn->peer == kHonest;
    service.charge(turn->peer, 0);
  }
  BOOST_TEST(honest == 2u);
}

BOOST_AUTO_TEST_CASE(a_later_read_goes_on_where_the_earlier_one_was) {
  PeerService service;
  service.ask(ArchiveRead{kHonest, SequenceNumber(1), SequenceNumber(64)});
  service.ask(ArchiveRead{kHonest, SequenceNumber(30), SequenceNumber(90)});
  service.ask(ArchiveRead{kHonest, SequenceNumber(20), SequenceNumber(83)});
  const auto turn = service.next();
  BOOST_REQUIRE(turn.has_value());
  BOOST_TEST(std::get<ArchiveRead>(turn->question).first.value == 30u);
  BOOST_TEST(!service.next().has_value());
}

BOOST_AUTO_TEST_SUITE_END()

}  // namespace
}  // namespace breakwater::peer_service_test
