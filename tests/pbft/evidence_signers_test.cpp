// Tries every kind of evidence with every signer that has or might claim a key. Only a member's statement convicts, and
// it convicts only the owner of the key.
#include <boost/test/data/monomorphic.hpp>
#include <boost/test/data/test_case.hpp>
#include <boost/test/unit_test.hpp>
#include <set>

#include "crypto/authenticator.hpp"
#include "crypto/batch.hpp"
#include "crypto/keys.hpp"
#include "pbft/evidence/evidence.hpp"
#include "pbft/evidence/proofs.hpp"
#include "pbft/messages.hpp"
#include "tests/support/assertions.hpp"

namespace breakwater::pbft::evidence_signers_test {
namespace {

const Digest kCluster{{7}}, kOtherCluster{{8}};

struct Author {
  const char* what;
  Signatory signer;
  Digest cluster;
  bool is_member;
};
std::ostream& operator<<(std::ostream& out, const Author& author) { return out << author.what; }

const Author kAuthors[] = {
    {"a replica", {SignerRole::replica, 1}, kCluster, true},
    {"another replica", {SignerRole::replica, 2}, kCluster, true},
    {"the desk of the same number", {SignerRole::client, 1}, kCluster, false},
    {"the operator", {SignerRole::client, 0}, kCluster, false},
    {"a replica that the group does not have", {SignerRole::replica, 9}, kCluster, false},
    {"a replica with a key version", {SignerRole::replica, 1, KeyVersion(2)}, kCluster, false},
    {"a client that the group does not have", {SignerRole::client, 9}, kCluster, false},
    {"a replica of another cluster", {SignerRole::replica, 1}, kOtherCluster, false},
};

SigningKey key_of(const Signatory& signer) {
  Seed seed;
  seed.bytes.fill(static_cast<std::uint8_t>(static_cast<int>(signer.role) * 64 + signer.id * 4));
  return SigningKey::from_seed(seed);
}

SignedStatement sign(const Author& author, StatementKind kind, std::uint64_t view, std::uint64_t sequence,
                     const Digest& digest) {
  const Statement s{kind, author.cluster, author.signer, ViewNumber(view), SequenceNumber(sequence), digest};
  return {s, key_of(author.signer).sign(s.encode())};
}

// Makes evidence from a statement of each author. Evidence that needs only one statement uses the first author.
using Make = Evidence (*)(const Author& first, const Author& second);

template <EvidenceKind kind, StatementKind a, StatementKind b>
Evidence two_votes(const Author& first, const Author& second) {
  const std::uint64_t view = a == StatementKind::checkpoint ? 0 : 1;
  const std::uint64_t sequence = a == StatementKind::view_change || a == StatementKind::new_view ? 0 : 128;
  return {kind, sign(first, a, view, sequence, Digest{{1}}), sign(second, b, view, sequence, Digest{{2}}), {}};
}

Evidence hidden(const Author& first, const Author& second) {
  const Bytes body = encode_body(ViewChange::Body{});
  return {EvidenceKind::hidden_prepared, sign(first, StatementKind::commit, 0, 5, Digest{{1}}),
          sign(second, StatementKind::view_change, 1, 0, view_change_body_digest(body)), body};
}
// A certificate for checkpoint 128.
Certificate checkpoint_signed_by(std::initializer_list<std::uint32_t> ids) {
  Certificate certificate{{StatementKind::checkpoint, kCluster, {}, ViewNumber(0), SequenceNumber(128), {}}, {}};
  for (const std::uint32_t id : ids) {
    const Author voter{"", {SignerRole::replica, id}, kCluster, true};
    certificate.entries.push_back({ReplicaId(id), sign(voter, StatementKind::checkpoint, 0, 128, {}).signature});
  }
  return certificate;
}

// A new-view for view 1 that repeats the slots from 1 to `last`.
Bytes new_view_by(const Author& author, std::uint64_t last) {
  NewView::Body body;
  for (std::uint64_t n = 1; n <= last; ++n) {
    body.pre_prepares.push_back(sign(author, StatementKind::pre_prepare, 1, n, Digest{{1}}));
  }
  Bytes encoded = encode_body(body);
  const SignedStatement header = sign(author, StatementKind::new_view, 1, 0, new_view_body_digest(encoded));
  return encode_transcript(NewView(header, std::move(body), std::move(encoded)));
}
Evidence forged(const Author& author, const Author&) {
  const Request request = make_request(ClientId(1), RequestNumber(1), encode_commands({to_bytes("book")}), {});
  const BatchPtr batch = make_batch(AgreedTime(1), {std::make_shared<const Request>(request)});
  return {EvidenceKind::forged_request, sign(author, StatementKind::pre_prepare, 1, 5, batch->digest), std::nullopt,
          batch->encoded, new_view_by(author, 4)};
}
Evidence unproved_view_change(const Author& author, const Author&) {
  const Bytes body = encode_body(ViewChange::Body{});  // from a checkpoint that nothing proves
  return {EvidenceKind::bad_view_change,
          sign(author, StatementKind::view_change, 1, 128, view_change_body_digest(body)), std::nullopt, body};
}
Evidence empty_new_view(const Author& author, const Author&) {
  const Bytes body = encode_body(NewView::Body{});
  return {EvidenceKind::bad_new_view, sign(author, StatementKind::new_view, 1, 0, new_view_body_digest(body)),
          std::nullopt, body};
}

const Make kKinds[] = {
    two_votes<EvidenceKind::conflicting_pre_prepares, StatementKind::pre_prepare, StatementKind::pre_prepare>,
    two_votes<EvidenceKind::conflicting_prepares, StatementKind::prepare, StatementKind::prepare>,
    two_votes<EvidenceKind::conflicting_commits, StatementKind::commit, StatementKind::commit>,
    two_votes<EvidenceKind::conflicting_prepare_commit, StatementKind::prepare, StatementKind::commit>,
    two_votes<EvidenceKind::conflicting_pre_prepare_commit, StatementKind::pre_prepare, StatementKind::commit>,
    two_votes<EvidenceKind::conflicting_checkpoints, StatementKind::checkpoint, StatementKind::checkpoint>,
    two_votes<EvidenceKind::conflicting_view_changes, StatementKind::view_change, StatementKind::view_change>,
    two_votes<EvidenceKind::conflicting_new_views, StatementKind::new_view, StatementKind::new_view>,
    hidden,
    forged,
    unproved_view_change,
    empty_new_view,
};

struct Group {
  Group() {
    for (std::uint32_t id = 0; id < 4; ++id) admit({SignerRole::replica, id});
    for (const std::uint32_t id : {0u, 1u}) {
      const PublicKey key = key_of({SignerRole::client, id}).public_key();
      roster.add_client(ClientId(id), {key, id == 0 ? ClientRole::operator_role : ClientRole::writer});
    }
    config.cluster = kCluster;
  }
  void admit(const Signatory& signer) { roster.add_replica(ReplicaId(signer.id), key_of(signer).public_key()); }
  std::expected<Conviction, std::string> verify(const Evidence& evidence) const {
    return pbft::verify(evidence, Ed25519Checker(roster), config);
  }

  Roster roster{kCluster};
  Config config;
};

auto verify_by_roster(const pbft::Evidence& evidence, const Roster& roster, const pbft::Config& config) {
  return pbft::make_proof_checker(Ed25519Checker(roster), config)->verify_by_roster(encode(evidence), roster);
}

BOOST_AUTO_TEST_SUITE(evidence_signers)

BOOST_DATA_TEST_CASE(only_the_member_that_signed_is_convicted, boost::unit_test::data::make(kAuthors), author) {
  const Group group;
  std::set<EvidenceKind> kinds;
  for (const Make make : kKinds) {
    const Evidence evidence = make(author, author);
    kinds.insert(evidence.kind);
    const auto verified = group.verify(evidence);
    const std::string what = std::string(name_of(evidence.kind)) + (verified ? ": convicts" : ": " + verified.error());
    BOOST_TEST(verified.has_value() == author.is_member, what);
    if (!verified) continue;
    BOOST_TEST(verified->accused == ReplicaId(author.signer.id));
  }
  // This test must try every kind of evidence.
  for (int kind = 0; kind < 256; ++kind) {
    Bytes bytes = encode(kKinds[0](kAuthors[0], kAuthors[0]));
    bytes[std::string_view("breakwater-evidence/1\n").size()] = static_cast<std::uint8_t>(kind);
    const bool is_listed = decode_evidence(bytes).has_value() || (kind >= 10 && kind <= 12);
    BOOST_TEST(is_listed == kinds.contains(static_cast<EvidenceKind>(kind)), kind);
  }
}

// Two authors may contradict each other. Neither contradicts itself by that.
BOOST_AUTO_TEST_CASE(statements_of_two_authors_convict_neither) {
  const Group group;
  for (const Make make : kKinds) {
    for (const Author& first : kAuthors) {
      for (const Author& second : kAuthors) {
        const Evidence evidence = make(first, second);
        if (&first == &second || !evidence.second) continue;
        BOOST_TEST(!group.verify(evidence).has_value(), name_of(evidence.kind) << " by " << first << " and " << second);
      }
    }
  }
}

// The new primary has only the batch's digest and the others' claim that a quorum prepared it. It lacks the batch.
BOOST_AUTO_TEST_CASE(what_a_new_primary_repeats_from_others_convicts_it_of_nothing) {
  const Group group;
  const Author honest{"a replica", {SignerRole::replica, 1}, kCluster, true};
  const Author other{"another", {SignerRole::replica, 2}, kCluster, true};
  Evidence evidence = forged(honest, honest);  // slot 5
  BOOST_TEST(group.verify(evidence).has_value());
  BOOST_TEST(group.verify(decode_evidence(encode(evidence)).value()).has_value());
  for (const Bytes& new_view : {new_view_by(honest, 5), new_view_by(other, 4), Bytes{}}) {
    evidence.new_view = new_view;
    BOOST_TEST(!group.verify(evidence).has_value());
  }
}

// An evidence file may be checked against a cluster.toml that is incomplete or edited. No such file may convict an
// honest replica.
BOOST_AUTO_TEST_CASE(a_roster_that_fits_badly_makes_nobody_guilty) {
  Group group;
  const Author honest{"a replica", {SignerRole::replica, 2}, kCluster, true};
  Request request = make_request(ClientId(1), RequestNumber(1), encode_commands({to_bytes("book")}), {});
  request.signature = key_of({SignerRole::client, 1}).sign(request_statement(kCluster, request).encode());
  const BatchPtr batch = make_batch(AgreedTime(1), {std::make_shared<const Request>(request)});
  const Evidence proposal{EvidenceKind::forged_request, sign(honest, StatementKind::pre_prepare, 1, 5, batch->digest),
                          std::nullopt, batch->encoded, new_view_by(honest, 4)};
  const ViewChange::Body body{checkpoint_signed_by({0, 2, 3}), {}};
  const Bytes encoded = encode_body(body);
  const Evidence view_change{EvidenceKind::bad_view_change,
                             sign(honest, StatementKind::view_change, 3, 128, view_change_body_digest(encoded)),
                             std::nullopt, encoded};
  group.config.checkpoint_interval = 96;
  group.config.log_window = 480;
  BOOST_TEST(group.verify(view_change).has_value());  // by settings that the group never had
  Roster cut(kCluster);
  for (std::uint32_t id = 0; id < 4; ++id) {
    cut.add_replica(ReplicaId(id), key_of({SignerRole::replica, id}).public_key());
  }
  BOOST_TEST(pbft::verify(proposal, Ed25519Checker(cut), group.config).has_value());  // by a roster without clients
  for (const Evidence& evidence : {proposal, view_change}) {
    for (const Roster* roster : {&cut, &group.roster}) {
      const auto verified = verify_by_roster(evidence, *roster, group.config);
      BOOST_TEST(!verified.has_value(), (verified ? verified->why : ""));
    }
  }
  // A checker that has the victim's key still convicts a liar.
  BOOST_TEST(verify_by_roster(forged(honest, honest), group.roster, group.config).has_value());
  BOOST_TEST(verify_by_roster(unproved_view_change(honest, honest), cut, group.config).has_value());
  // The liar cannot hide the forgery behind a request of an unknown client.
  std::vector<RequestPtr> requests = decode_batch(forged(honest, honest).body)->requests;
  request.client = ClientId(9999);
  requests.push_back(std::make_shared<const Request>(request));
  const BatchPtr mixed = make_batch(AgreedTime(1), requests);
  const Evidence hidden{EvidenceKind::forged_request, sign(honest, StatementKind::pre_prepare, 1, 5, mixed->digest),
                        std::nullopt, mixed->encoded, new_view_by(honest, 4)};
  BOOST_TEST(verify_by_roster(hidden, group.roster, group.config).has_value());
}

// The primary's state may hold any key for this version, and the verifier's roster another one, or none.
BOOST_AUTO_TEST_CASE(a_request_under_a_later_key_is_judged_by_the_key_that_it_names) {
  const Author primary{"a replica", {SignerRole::replica, 2}, kCluster, true};
  const SigningKey named = key_of({SignerRole::client, 5}), other = key_of({SignerRole::client, 6});
  for (const SigningKey* known : {&named, &other, static_cast<const SigningKey*>(nullptr)}) {
    for (const SigningKey* signer : {&named, &other}) {
      Group group;
      if (known != nullptr) group.roster.learn_keys(ClientId(9), {known->public_key(), {}, "late", {}, KeyVersion(1)});
      const Bytes body = encode_commands({to_bytes("book")}, 0, {KeyVersion(1), named.public_key()});
      Request request = make_request(ClientId(9), RequestNumber(1), body, {});
      request.signature = signer->sign(request_statement(kCluster, request).encode());
      const BatchPtr batch = make_batch(AgreedTime(1), {std::make_shared<const Request>(request)});
      const Evidence evidence{EvidenceKind::forged_request,
                              sign(primary, StatementKind::pre_prepare, 1, 5, batch->digest), std::nullopt,
                              batch->encoded, new_view_by(primary, 4)};
      BOOST_TEST(verify_by_roster(evidence, group.roster, group.config).has_value() == (signer != &named));
      // A correct primary takes no request that would convict it, whichever key its state holds.
      const Ed25519Checker checker(group.roster);
      const SignatureAuthenticator gate(checker, kCluster);
      const bool is_genuine = known == &named && signer == &named;
      BOOST_TEST(gate.authenticate(batch->requests[0]).has_value() == is_genuine);
      const auto relay = std::make_shared<RelayedRequest>(ReplicaId(1), batch->requests[0]);
      BOOST_TEST(gate.authenticate(relay, ReplicaId(1)).good.has_value() == is_genuine);
    }
  }
}

BOOST_AUTO_TEST_CASE(a_bad_signature_convicts_the_replica_that_carries_it) {
  const Group group;
  const Author carrier{"a replica", {SignerRole::replica, 2}, kCluster, true};
  ViewChange::Body body{checkpoint_signed_by({1, 2, 3}), {}};
  body.stable_checkpoint->entries.front().signature = Signature{{1}};
  const Bytes encoded = encode_body(body);
  const Evidence evidence{EvidenceKind::bad_view_change,
                          sign(carrier, StatementKind::view_change, 3, 128, view_change_body_digest(encoded)),
                          std::nullopt, encoded};
  BOOST_TEST(group.verify(evidence).has_value());
}

BOOST_AUTO_TEST_SUITE_END()

}  // namespace
}  // namespace breakwater::pbft::evidence_signers_test
