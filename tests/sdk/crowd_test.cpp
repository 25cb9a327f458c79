// A client in a crowd sends to the primary, and only a sample to each backup (docs/design/requests.md, "A crowd").
#include <boost/test/data/test_case.hpp>
#include <boost/test/unit_test.hpp>

#include "breakwater/version.hpp"
#include "tests/support/assertions.hpp"
#include "tests/support/client_rig.hpp"

BOOST_AUTO_TEST_SUITE(crowd)

using namespace breakwater;
using namespace breakwater::testing;
using namespace std::chrono_literals;

// Who gets the authenticators, and then the request. Sampled authenticators may come before the relayed ones.
const std::string kDirect = "1 2 3 0 ", kRelayed = "0 0 ";

struct Crowd : ClientRig {
  explicit Crowd(SessionId session = SessionId(9)) : number(number_in(session, 0).value) {
    client.enable_request_auths([this] { return random.next(); });
  }

  // Returns the receivers.
  std::string call() {
    transport.sent.clear();
    outcomes.clear();
    submit(++number);
    return transport.receivers();
  }
  void answer(std::initializer_list<std::uint32_t> replicas, std::uint32_t requests_in_slot = 100) {
    for (const std::uint32_t from : replicas) {
      Reply own = reply(from, number);
      own.signed_reply = true;
      own.path_leaves = requests_in_slot;
      hear(own);
    }
  }
  template <class Kind>
  Kind hint(std::size_t index) const {
    return std::get<Kind>(decode_hint_frame(transport.sent.at(index).second).value());
  }
  RelayedAuths relayed() const { return hint<RelayedAuths>(transport.sent.size() - 2); }

  std::uint64_t number;
  Random random{1};
};

BOOST_AUTO_TEST_CASE(each_backup_can_check_only_its_own_mac) {
  Crowd crowd;
  BOOST_TEST(crowd.call() == kDirect);
  std::vector<MacKey> keys;
  for (const std::size_t i : {0, 1, 2}) keys.push_back(crowd.hint<DirectAuth>(i).key);
  crowd.answer({2, 3});

  BOOST_TEST(crowd.call().ends_with(kRelayed));
  const RelayedAuths auths = crowd.relayed();
  for (const std::size_t i : {0, 1, 2}) {
    for (const std::size_t k : {0, 1, 2})
      BOOST_TEST(are_equal_macs(auths.at(i).mac, auths.at(i).expected_mac(keys[k])) == (i == k));
  }
}

BOOST_AUTO_TEST_CASE(the_shared_session_gets_direct_authenticators) {
  Crowd crowd(kSharedSession);
  crowd.call();
  crowd.answer({2, 3});
  BOOST_TEST(crowd.call() == kDirect);
}

BOOST_AUTO_TEST_CASE(one_replica_cannot_feign_a_crowd) {
  Crowd crowd;
  crowd.call();
  crowd.answer({2}, 1);
  crowd.answer({3}, 100);
  BOOST_TEST(crowd.call() == kDirect);
}

BOOST_DATA_TEST_CASE(a_silent_or_false_replier_delays_nothing, boost::unit_test::data::make({false, true}), lies) {
  Crowd crowd;
  crowd.call();
  crowd.answer({0, 1});
  BOOST_TEST(crowd.call().ends_with(kRelayed));
  Reply lie = ClientRig::reply(1, crowd.number);
  lie.results = {to_bytes("sold"), to_bytes("twice")};
  if (lies) crowd.hear(lie);

  crowd.answer({2, 3});
  BOOST_TEST(crowd.concluded());
  BOOST_TEST(crowd.call().ends_with(kRelayed));
}

// The primary gets the same for every request, and no backup knows another's sample.
BOOST_AUTO_TEST_CASE(each_backup_gets_a_sample_of_its_own_with_its_key) {
  constexpr int kCalls = 1600;
  Crowd crowd;
  crowd.call();
  crowd.answer({0, 1});

  std::map<ReplicaId, int> sampled;
  int for_several = 0;
  for (int call = 0; call < kCalls; ++call) {
    BOOST_REQUIRE(crowd.call().ends_with(kRelayed));
    const RelayedAuths relayed = crowd.relayed();
    BOOST_REQUIRE(relayed.size() == 3u);
    const std::size_t direct = crowd.transport.sent.size() - 2;
    for (std::size_t i = 0; i < direct; ++i) {
      const ReplicaId backup(crowd.transport.sent[i].first);
      const RelayedAuth& own = relayed.at(backup.value - 1);
      BOOST_TEST(are_equal_macs(own.mac, own.expected_mac(crowd.hint<DirectAuth>(i).key)));
      ++sampled[backup];
    }
    for_several += direct > 1 ? 1 : 0;
    crowd.answer({0, 1});
  }

  for (const std::uint32_t backup : {1, 2, 3}) BOOST_TEST(std::abs(sampled[ReplicaId(backup)] - kCalls / 16) < 40);
  BOOST_TEST(for_several < 40);
}

BOOST_AUTO_TEST_SUITE_END()
