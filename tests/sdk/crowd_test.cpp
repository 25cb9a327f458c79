// A client in a crowd sends only to the primary, and asks f+1 replicas to reply (docs/protocol.md, "A crowd").
#include <boost/test/data/test_case.hpp>
#include <boost/test/unit_test.hpp>

#include "breakwater/version.hpp"
#include "tests/support/assertions.hpp"
#include "tests/support/client_rig.hpp"

BOOST_AUTO_TEST_SUITE(crowd)

using namespace breakwater;
using namespace breakwater::testing;
using namespace std::chrono_literals;

const std::string kDirect = "1 2 3 0 ", kRelayed = "0 0 ";  // who gets the authenticators, and then the request

struct Crowd : ClientRig {
  explicit Crowd(SessionId session = SessionId(9)) : number(number_in(session, 0).value) {
    client.enable_request_auths(random_u64);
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
  std::string backups_that_reply() const {
    std::string ids;
    for (const RelayedAuth& auth : hint<RelayedAuths>(0))
      ids += auth.must_reply ? std::to_string(auth.backup.value) : "";
    return ids;
  }

  std::uint64_t number;
};

BOOST_AUTO_TEST_CASE(each_backup_can_check_only_its_own_mac) {
  Crowd crowd;
  BOOST_TEST(crowd.call() == kDirect);
  std::vector<MacKey> keys;
  for (const std::size_t i : {0, 1, 2}) keys.push_back(crowd.hint<DirectAuth>(i).key);
  crowd.answer({2, 3});

  BOOST_TEST(crowd.call() == kRelayed);
  BOOST_TEST(crowd.backups_that_reply() == "2");
  const RelayedAuths auths = crowd.hint<RelayedAuths>(0);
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

BOOST_DATA_TEST_CASE(a_silent_or_false_replier_delays_one_call_and_loses_its_place,
                     boost::unit_test::data::make({false, true}), lies) {
  Crowd crowd;
  crowd.call();
  crowd.answer({0, 1});
  crowd.call();
  BOOST_TEST(crowd.backups_that_reply() == "1");
  crowd.answer({0});
  Reply lie = ClientRig::reply(1, crowd.number);
  lie.results = {to_bytes("sold"), to_bytes("twice")};
  if (lies) crowd.hear(lie);

  crowd.after(49ms);
  BOOST_TEST(crowd.transport.receivers() == kRelayed);
  BOOST_TEST(!crowd.concluded());
  crowd.after(1ms);
  BOOST_TEST(crowd.transport.receivers() == kRelayed + "0 1 2 3 ");
  crowd.answer({3});
  BOOST_TEST(crowd.concluded());

  for (int call = 0; call < 10; ++call) {
    BOOST_TEST(crowd.call() == kDirect);
    crowd.after(100ms);
    crowd.answer({0, 3});
  }
  BOOST_TEST(crowd.call() == kRelayed);
  BOOST_TEST(crowd.backups_that_reply() == "3");
}

BOOST_AUTO_TEST_CASE(after_long_results_all_replicas_are_asked) {
  Crowd crowd;
  crowd.call();
  crowd.answer({0, 1});
  BOOST_TEST(crowd.call() == kRelayed);

  for (const std::uint32_t from : {0, 1}) {
    Reply reply = ClientRig::reply(from, crowd.number);
    reply.results = {Bytes(25'000, 1), Bytes(25'000, 2)};
    crowd.hear(reply);
  }
  BOOST_TEST(crowd.concluded());
  BOOST_TEST(crowd.call() == kDirect);
}

BOOST_AUTO_TEST_CASE(a_backup_that_has_restarted_gets_its_key_again) {
  Crowd crowd;
  int direct = 0;
  for (int call = 0; call < 100; ++call) {
    direct += crowd.call() == kDirect ? 1 : 0;
    crowd.after(100ms);
    crowd.answer({0, 1});
  }
  BOOST_TEST(direct == 2);
}

BOOST_AUTO_TEST_SUITE_END()
