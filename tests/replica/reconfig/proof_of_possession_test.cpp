// A liar knows the public keys of correct members, and may see their proofs. It must not pass as their holder.
#include "replica/reconfig/proof_of_possession.hpp"

#include <boost/test/unit_test.hpp>

#include "replica/reconfig/messages.hpp"
#include "tests/support/assertions.hpp"

namespace breakwater::testing::possession_test {

struct Members {
  const Digest challenge{SigningKey::random_seed().bytes};
  const ReplicaId correct{0}, byzantine{3};
  const SecretKeys of_correct = SecretKeys::random(), of_byzantine = SecretKeys::random();
  const Possession true_proof = prove_possession(correct, of_correct, challenge);
  const Possession byzantine_proof = prove_possession(byzantine, of_byzantine, challenge);
};

BOOST_FIXTURE_TEST_SUITE(possession, Members)

BOOST_AUTO_TEST_CASE(a_proof_holds_for_its_member_and_its_challenge_only) {
  BOOST_TEST(proves_possession(true_proof, correct, of_correct.public_keys(), challenge));
  BOOST_TEST(!proves_possession(true_proof, byzantine, of_correct.public_keys(), challenge));
  BOOST_TEST(!proves_possession(true_proof, correct, of_correct.public_keys(), Digest{}));
}

BOOST_AUTO_TEST_CASE(a_proof_needs_both_keys) {
  const PublicKeys own = of_byzantine.public_keys(), others = of_correct.public_keys();
  BOOST_TEST(proves_possession(byzantine_proof, byzantine, own, challenge));
  BOOST_TEST(!proves_possession(byzantine_proof, byzantine, {own.key, others.transport_key}, challenge));
  BOOST_TEST(!proves_possession(byzantine_proof, byzantine, {others.key, own.transport_key}, challenge));
  BOOST_TEST(!proves_possession({byzantine_proof.by_key, true_proof.by_transport_key}, byzantine, own, challenge));
  BOOST_TEST(!proves_possession({true_proof.by_key, byzantine_proof.by_transport_key}, byzantine, own, challenge));
}

BOOST_AUTO_TEST_CASE(a_weak_key_proves_nothing) {
  BOOST_TEST(!proves_possession(byzantine_proof, byzantine, {of_byzantine.public_keys().key, {}}, challenge));
}

BOOST_AUTO_TEST_CASE(challenge_and_proof_travel_whole_or_not_at_all) {
  Bytes question = encode(ChainMessage::Body(GroupQuery{false, true, challenge}));
  BOOST_TEST(std::get<GroupQuery>(decode_chain_body(question).value()).challenge == challenge);
  question.pop_back();
  BOOST_TEST(!decode_chain_body(question));
  GroupReport report;
  report.possession = true_proof;
  Bytes answer = encode(ChainMessage::Body(report));
  const Possession proof = std::get<GroupReport>(decode_chain_body(answer).value()).possession.value();
  BOOST_TEST(proves_possession(proof, correct, of_correct.public_keys(), challenge));
  answer.resize(answer.size() - Signature::kSize);
  BOOST_TEST(!decode_chain_body(answer));
}

BOOST_AUTO_TEST_SUITE_END()

}  // namespace breakwater::testing::possession_test
