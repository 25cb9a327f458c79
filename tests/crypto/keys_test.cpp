// Keys, the roster, and the checker with its cache.
#include <sodium.h>
#include <boost/test/unit_test.hpp>

#include "crypto/hash/digest.hpp"
#include "crypto/hash/digest_cache.hpp"
#include "crypto/keys.hpp"
#include "tests/support/assertions.hpp"

namespace breakwater::crypto_keys_test {
namespace {

Seed seed_of(std::uint8_t number) {
  Seed seed;
  seed.bytes.fill(number);
  return seed;
}

constexpr Signatory kReplicaTwo{SignerRole::replica, 2};
constexpr Signatory kClientTwo{SignerRole::client, 2};

struct Cluster {
  Digest id = Digest{{1, 2, 3}};
  Roster roster{id};
  Ed25519Signer replica{SigningKey::from_seed(seed_of(1)), kReplicaTwo};
  Ed25519Signer client{SigningKey::from_seed(seed_of(2)), kClientTwo};

  Cluster() {
    roster.add_replica(ReplicaId(2), SigningKey::from_seed(seed_of(1)).public_key());
    roster.add_client(ClientId(2), {SigningKey::from_seed(seed_of(2)).public_key(), ClientRole::writer});
  }
  Statement statement(const Signatory& signer) const {
    return {StatementKind::prepare, id, signer, ViewNumber(3), SequenceNumber(4), Digest{{5}}};
  }
  SignedStatement signed_by_replica() {
    const Statement s = statement(kReplicaTwo);
    return {s, replica.sign(s)};
  }
};

BOOST_AUTO_TEST_SUITE(crypto_keys)

BOOST_AUTO_TEST_CASE(the_known_answer_tests_pass_here) {
  const std::optional<std::string> failure = crypto_init();
  BOOST_TEST(!failure.has_value(), failure.value_or(""));
}

BOOST_AUTO_TEST_CASE(signatures_are_deterministic_and_survive_a_move) {
  SigningKey key = SigningKey::from_seed(seed_of(9));
  const PublicKey public_key = key.public_key();
  const Signature signature = key.sign(as_bytes("message"));
  SigningKey moved = std::move(key);
  BOOST_TEST(moved.sign(as_bytes("message")) == signature);
  BOOST_TEST(moved.public_key() == public_key);
  SigningKey assigned = SigningKey::from_seed(seed_of(8));
  assigned = std::move(moved);
  BOOST_TEST(assigned.public_key() == public_key);
  BOOST_TEST(verify_ed25519(public_key, as_bytes("message"), signature));
  BOOST_TEST(!verify_ed25519(public_key, as_bytes("massage"), signature));
}

BOOST_AUTO_TEST_CASE(random_seeds_differ) {
  BOOST_REQUIRE(!crypto_init().has_value());
  BOOST_TEST(SigningKey::random_seed() != SigningKey::random_seed());
}

BOOST_AUTO_TEST_CASE(any_flipped_bit_of_a_signature_is_refused) {
  Cluster cluster;
  const Ed25519Checker checker(cluster.roster);
  const SignedStatement good = cluster.signed_by_replica();
  for (std::size_t bit = 0; bit < 512; ++bit) {
    SignedStatement bad = good;
    bad.signature.bytes[bit / 8] ^= static_cast<std::uint8_t>(1 << (bit % 8));
    BOOST_TEST(!checker.verifies(bad));
  }
  BOOST_TEST(checker.verifies(good));
}

BOOST_AUTO_TEST_CASE(a_signature_holds_for_one_statement_only) {
  Cluster cluster;
  const Ed25519Checker checker(cluster.roster);
  const SignedStatement good = cluster.signed_by_replica();
  BOOST_TEST(checker.verifies(good));
  const auto refused_with = [&](auto change) {
    SignedStatement other = good;
    change(other.statement);
    return !checker.verifies(other);
  };
  BOOST_TEST(refused_with([](Statement& s) { s.kind = StatementKind::commit; }));
  BOOST_TEST(refused_with([](Statement& s) { s.cluster.bytes[0] ^= 1; }));
  BOOST_TEST(refused_with([](Statement& s) { s.signer.id = 3; }));
  BOOST_TEST(refused_with([](Statement& s) { s.signer.version = KeyVersion(2); }));
  BOOST_TEST(refused_with([](Statement& s) { s.signer.role = SignerRole::client; }));
  BOOST_TEST(refused_with([](Statement& s) { s.view = s.view.next(); }));
  BOOST_TEST(refused_with([](Statement& s) { s.sequence = s.sequence.next(); }));
  BOOST_TEST(refused_with([](Statement& s) { s.digest.bytes[0] ^= 1; }));
}

// The signature itself is valid. The roster must refuse it before any time is spent on verification.
BOOST_AUTO_TEST_CASE(another_cluster_and_unknown_signers_cost_no_verification) {
  Cluster cluster;
  const Ed25519Checker checker(cluster.roster);
  const SigningKey key = SigningKey::from_seed(seed_of(1));
  const auto refused = [&](Statement statement) {
    return !checker.verifies({statement, key.sign(statement.encode())});
  };

  Statement elsewhere = cluster.statement(kReplicaTwo);
  elsewhere.cluster.bytes[0] ^= 1;
  BOOST_TEST(refused(elsewhere));
  BOOST_TEST(refused(cluster.statement({SignerRole::replica, 2, KeyVersion(2)})));
  BOOST_TEST(refused(cluster.statement({SignerRole::replica, 3})));
  BOOST_TEST(refused(cluster.statement({SignerRole::client, 3})));
  BOOST_TEST(refused(cluster.statement({SignerRole::client, 2, KeyVersion(1)})));
  BOOST_TEST(checker.verifications() == 0u);
  BOOST_TEST(checker.knows(kReplicaTwo));
  BOOST_TEST(!checker.knows({SignerRole::client, 3}));
}

// A primary gets its own pre-prepare back inside every prepare.
BOOST_AUTO_TEST_CASE(what_was_signed_here_is_not_verified) {
  Cluster cluster;
  Ed25519Checker checker(cluster.roster);
  CachingSigner signer(cluster.client, checker);
  const Statement own = cluster.statement(kClientTwo);
  const SignedStatement good{own, signer.sign(own)};
  BOOST_TEST(checker.verifies(good));
  BOOST_TEST(checker.verifications() == 0u);
  BOOST_TEST(signer.sign(own) == cluster.client.sign(own));
  BOOST_TEST(signer.identity() == cluster.client.identity());

  SignedStatement bad = good;
  bad.signature.bytes[0] ^= 1;
  BOOST_TEST(!checker.verifies(bad));
  bad = good;
  bad.statement.sequence = bad.statement.sequence.next();
  BOOST_TEST(!checker.verifies(bad));
  BOOST_TEST(checker.verifications() == 2u);
}

BOOST_AUTO_TEST_CASE(identical_bytes_are_verified_once_and_failures_each_time) {
  Cluster cluster;
  const Ed25519Checker checker(cluster.roster);
  const SignedStatement good = cluster.signed_by_replica();
  for (int i = 0; i < 3; ++i) BOOST_TEST(checker.verifies(good));
  BOOST_TEST(checker.verifications() == 1u);

  SignedStatement bad = good;
  bad.signature.bytes[0] ^= 1;
  BOOST_TEST(!checker.verifies(bad));
  BOOST_TEST(!checker.verifies(bad));
  BOOST_TEST(checker.verifications() == 3u);

  const Statement clients = cluster.statement(kClientTwo);
  BOOST_TEST(checker.verifies({clients, cluster.client.sign(clients)}));
  BOOST_TEST(checker.verifications() == 4u);
  BOOST_TEST(cluster.client.signatures() == 1u);
}

BOOST_AUTO_TEST_CASE(the_cache_keeps_one_digest_in_each_place) {
  DigestCache cache(3);
  const auto key = [](int n) { return Digest{{static_cast<std::uint8_t>(n)}}; };
  BOOST_TEST(!cache.contains(Digest{}));  // an empty place holds nothing
  for (const int n : {1, 2, 3, 3}) cache.insert(key(n));
  for (const int n : {1, 2, 3}) BOOST_TEST(cache.contains(key(n)));
  cache.insert(key(4));  // replaces key 1
  BOOST_TEST(!cache.contains(key(1)));
  for (const int n : {2, 3, 4}) BOOST_TEST(cache.contains(key(n)));
}

BOOST_AUTO_TEST_CASE(the_roster_keeps_replicas_and_clients_apart) {
  Roster roster(Digest{{9}});
  const PublicKey first{{1}}, second{{2}}, writer{{3}};
  roster.add_replica(ReplicaId(5), second);
  roster.add_replica(ReplicaId(0), first);
  BOOST_TEST(roster.replicas() == 2u);
  BOOST_TEST(roster.replica_ids() == (std::set{ReplicaId(0), ReplicaId(5)}));
  BOOST_TEST(*roster.key_of({SignerRole::replica, 0}) == first);
  BOOST_TEST(*roster.key_of({SignerRole::replica, 5}) == second);
  BOOST_TEST(roster.key_of({SignerRole::replica, 1}) == nullptr);
  BOOST_TEST(roster.key_of({SignerRole::client, 0}) == nullptr);
  BOOST_TEST(roster.client(ClientId(0)) == nullptr);
  roster.add_client(ClientId(0), {writer, ClientRole::operator_role});
  BOOST_TEST(*roster.key_of({SignerRole::client, 0}) == writer);
  BOOST_TEST(roster.client(ClientId(0))->role == ClientRole::operator_role);

  Roster copy = roster;
  copy.add_replica(ReplicaId(1), writer);
  BOOST_TEST(roster.replicas() == 2u);
}

BOOST_AUTO_TEST_CASE(a_scalar_is_canonical_up_to_its_limit) {
  // One less than the order of the group (RFC 8032, §5.1), little-endian.
  const Bytes largest = *from_hex("ecd3f55c1a631258d69cf7a2def9de1400000000000000000000000000000010");
  Signature signature{};
  std::ranges::copy(largest, signature.bytes.begin() + 32);
  BOOST_TEST(is_canonical(signature));
  ++signature.bytes[32];
  BOOST_TEST(!is_canonical(signature));
}

// The key is the sum of a valid key and the point of order 2. Its owner can make signatures that libsodium accepts.
BOOST_AUTO_TEST_CASE(a_key_that_a_request_names_is_checked) {
  Cluster cluster;
  const Ed25519Checker checker(cluster.roster);
  const Bytes of_order_2 = *from_hex("ec" + std::string(60, 'f') + "7f");
  PublicKey key = SigningKey::from_seed(seed_of(3)).public_key();
  BOOST_REQUIRE(crypto_core_ed25519_add(key.bytes.data(), key.bytes.data(), of_order_2.data()) == 0);
  const Bytes secret = Writer().fixed(seed_of(3)).fixed(key).take();
  for (SignedStatement s{cluster.statement(kClientTwo), {}}; s.statement.view.value < 20; ++s.statement.view.value) {
    const auto bytes = s.statement.encode();
    crypto_sign_detached(s.signature.bytes.data(), nullptr, bytes.data(), bytes.size(), secret.data());
    BOOST_TEST(!checker.verifies_under(key, s));
  }
}

// One in sixteen random strings is a valid key.
BOOST_AUTO_TEST_CASE(generated_keys_are_valid_and_most_random_bytes_are_not) {
  int valid = 0;
  for (std::uint8_t i = 0; i < 64; ++i) {
    BOOST_TEST(is_valid_key(SigningKey::from_seed(seed_of(i)).public_key()));
    const PublicKey random{hash("no key", seed_of(i).view()).bytes};
    valid += is_valid_key(random) ? 1 : 0;
  }
  BOOST_TEST(valid < 16);
}

BOOST_AUTO_TEST_SUITE_END()

}  // namespace
}  // namespace breakwater::crypto_keys_test
