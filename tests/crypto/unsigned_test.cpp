// Measurements may leave out signatures. Waived signatures pass, and the rest are checked as usual. A placeholder is
// never valid where signatures count.
#include "crypto/unsigned.hpp"

#include <boost/test/data/monomorphic.hpp>
#include <boost/test/data/test_case.hpp>
#include <boost/test/unit_test.hpp>
#include <ostream>

#include "crypto/authenticator.hpp"
#include "crypto/batch.hpp"
#include "crypto/keys.hpp"
#include "tests/support/assertions.hpp"

namespace breakwater {
static std::ostream& operator<<(std::ostream& out, StatementKind kind) { return out << name_of(kind); }
}  // namespace breakwater

namespace breakwater::crypto_unsigned_test {

namespace {

const Digest kCluster{{42}};
const Signatory kReplica{SignerRole::replica, 1};

const StatementKind kKinds[] = {StatementKind::request,  StatementKind::pre_prepare, StatementKind::prepare,
                                StatementKind::commit,   StatementKind::checkpoint,  StatementKind::view_change,
                                StatementKind::new_view, StatementKind::reply};

// Knows every signer, and refuses every signature.
struct Refusing final : SignatureChecker {
  bool verifies(const SignedStatement&) const override { return false; }
  bool knows(const Signatory& signer) const override { return signer.id < 4; }
};

SignedStatement of(StatementKind kind) {
  return {{kind, kCluster, kReplica, ViewNumber(0), SequenceNumber(1), Digest{{1}}}, {}};
}

BOOST_AUTO_TEST_SUITE(crypto_unsigned)

BOOST_DATA_TEST_CASE(what_is_waived_passes_and_nothing_else, boost::unit_test::data::make(kKinds), kind) {
  const Refusing checker;
  const bool is_request = kind == StatementKind::request;
  BOOST_TEST(!WaivingChecker(checker, {}).verifies(of(kind)));
  BOOST_TEST(WaivingChecker(checker, {true, true}).verifies(of(kind)));
  BOOST_TEST(WaivingChecker(checker, {true, false}).verifies(of(kind)) == !is_request);
  BOOST_TEST(WaivingChecker(checker, {false, true}).verifies(of(kind)) == is_request);
}

BOOST_AUTO_TEST_CASE(unknown_signers_stay_unknown) {
  const Refusing checker;
  const WaivingChecker waiving(checker, {true, true});
  BOOST_TEST(waiving.knows(kReplica));
  BOOST_TEST(!waiving.knows({SignerRole::client, 9}));
}

// A placeholder is not zero, because an engine treats zero as a vote that is still unsigned. It fails every real check.
BOOST_DATA_TEST_CASE(a_placeholder_proves_nothing, boost::unit_test::data::make(kKinds), kind) {
  PlaceholderSigner signer(kReplica);
  SignedStatement statement = of(kind);
  statement.signature = signer.sign(statement.statement);
  BOOST_TEST(!statement.signature.is_zero());
  BOOST_TEST(signer.identity() == kReplica);
  const PublicKey key = SigningKey::from_seed(Seed{{3}}).public_key();
  BOOST_TEST(!verify_ed25519(key, statement.statement.encode(), statement.signature));
}

// Raft with signed requests authenticates members by their channel, and clients by their signature.
BOOST_AUTO_TEST_CASE(requests_alone_may_be_checked) {
  Roster roster(kCluster);
  const SigningKey key = SigningKey::from_seed(Seed{{5}});
  roster.add_client(ClientId(7), {key.public_key(), ClientRole::writer});
  const Ed25519Checker checker(roster);
  const SignedRequestAuthenticator authenticator(checker, kCluster);
  Request request = make_request(ClientId(7), RequestNumber(1), encode_commands({to_bytes("command")}), {});
  const auto unsigned_one = authenticator.authenticate(std::make_shared<const Request>(request));
  BOOST_TEST(unsigned_one.error() == RejectReason::bad_signature);
  request.signature = key.sign(request_statement(kCluster, request).encode());
  BOOST_TEST(authenticator.authenticate(std::make_shared<const Request>(request)).has_value());
}

BOOST_AUTO_TEST_SUITE_END()

}  // namespace
}  // namespace breakwater::crypto_unsigned_test
