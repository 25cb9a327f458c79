// What a lying primary and a lying client can do with relayed authenticators (docs/design/requests.md, "A crowd").
#include "node/host/auth_relay.hpp"

#include <boost/test/unit_test.hpp>

#include "tests/support/assertions.hpp"

BOOST_AUTO_TEST_SUITE(auth_relay)

using namespace breakwater;

constexpr ClientId kDesk{1}, kOtherDesk{2};
constexpr SessionId kOwnSession{9};
const MacKey kMacKey{{1}};

RelayedAuth auth_of(std::uint64_t position, ClientId client = kDesk) {
  RelayedAuth auth{client, ReplicaId(2), {number_in(kOwnSession, position), Digest{{3}}}};
  auth.mac = auth.expected_mac(kMacKey);
  return auth;
}

BOOST_AUTO_TEST_CASE(a_primary_can_change_no_field) {
  AuthRelay backup;
  for (const ClientId client : {kDesk, kOtherDesk}) backup.set_key(client, KeyVersion(0), kOwnSession, kMacKey);
  BOOST_TEST(backup.check(auth_of(1), KeyVersion(0)) == AuthRelay::Verdict::authentic);

  const std::map<std::string, void (*)(RelayedAuth&)> changes = {
      {"client", [](RelayedAuth& auth) { auth.client = kOtherDesk; }},
      {"backup", [](RelayedAuth& auth) { auth.backup = ReplicaId(3); }},
      {"number", [](RelayedAuth& auth) { ++auth.request.number.value; }},
      {"fingerprint", [](RelayedAuth& auth) { ++auth.request.fingerprint.bytes.back(); }},
      {"key", [](RelayedAuth& auth) { auth.mac = auth.expected_mac(MacKey{}); }},
  };
  for (const auto& [field, change] : changes) {
    RelayedAuth changed = auth_of(1);
    change(changed);
    BOOST_TEST(backup.check(changed, KeyVersion(0)) == AuthRelay::Verdict::bad_mac, field);
  }
}

BOOST_AUTO_TEST_CASE(a_mac_key_vouches_for_no_other_client_and_no_later_key) {
  AuthRelay backup;
  backup.set_key(kDesk, KeyVersion(0), kOwnSession, kMacKey);
  BOOST_TEST(backup.check(auth_of(1, kOtherDesk), KeyVersion(0)) == AuthRelay::Verdict::no_key);
  BOOST_TEST(backup.check(auth_of(1), KeyVersion(1)) == AuthRelay::Verdict::no_key);
}

BOOST_AUTO_TEST_CASE(a_flooding_client_loses_only_its_own_authenticators) {
  AuthRelay primary;
  const RequestNumber first = number_in(kOwnSession, 1);
  BOOST_TEST(primary.hold(kDesk, {auth_of(1), auth_of(1), auth_of(2)}));
  BOOST_TEST(!primary.hold(kOtherDesk, {auth_of(1)}));
  for (std::uint64_t position = 1; position <= AuthRelay::kMaxHeld + 1; ++position)
    primary.hold(kOtherDesk, {auth_of(position, kOtherDesk)});

  BOOST_TEST(primary.take({{kOtherDesk, first}}).size() == 0u);
  BOOST_TEST(primary.take({{kDesk, first}}).at(ReplicaId(2)).size() == 1u);
  BOOST_TEST(primary.take({{kDesk, first}}).size() == 0u);
}

BOOST_AUTO_TEST_SUITE_END()
