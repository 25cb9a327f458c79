// A client that wants a receipt waits for f+1 signed replies, asks again, and keeps lies out of the receipt.
#include <boost/test/unit_test.hpp>

#include "crypto/batch.hpp"
#include "crypto/keys.hpp"
#include "replica/engine_descriptor.hpp"
#include "sdk/client/client_proxy.hpp"
#include "tests/support/assertions.hpp"
#include "tests/support/fake_transport.hpp"

namespace breakwater::client_receipt_test {
namespace {

using namespace std::chrono_literals;

const ClientId kSelf(5);
const Digest kCluster{{7}};
const std::vector<Bytes> kCommands = {to_bytes("reserve")};

SigningKey key_of(std::uint32_t replica) {
  Seed seed;
  seed.bytes.fill(static_cast<std::uint8_t>(replica + 1));
  return SigningKey::from_seed(seed);
}

// A client of a group of four with request 3 on its way, in slot 17 together with another one.
struct ClientRig {
  ClientRig() {
    for (std::uint32_t id = 0; id < 4; ++id) roster.add_replica(ReplicaId(id), key_of(id).public_key());
    client.want_receipts(roster, checker, 3s, SequenceNumber(0), 2);
    client.submit(RequestNumber(3), kCommands, now, 30s, [this](const RequestOutcome& o) { outcomes.push_back(o); });
  }
  Reply signed_reply(std::uint32_t from, const std::string& result = "done") const {
    Reply out{};
    out.replica = ReplicaId(from);
    out.client = kSelf;
    out.number = RequestNumber(3);
    out.request = make_request(kSelf, RequestNumber(3), encode_commands(kCommands), {}).digest;
    out.status = ReplyStatus::executed;
    out.sequence = SequenceNumber(17);
    out.results = {to_bytes(result)};
    const std::vector<Digest> leaves = {Digest{{1}}, result_leaf(kSelf, out.number, out.request, out.results.list())};
    const MerklePath path = MerkleTree(leaves).path(1);
    out.signed_reply = true;
    out.root = MerkleTree(leaves).root();
    out.path_index = path.index;
    out.path_leaves = path.leaves;
    out.path = path.siblings;
    sign(out);
    return out;
  }
  void sign(Reply& reply) const {
    const Signatory replica{SignerRole::replica, reply.replica.value};
    reply.signature =
        key_of(reply.replica.value).sign(reply_statement(kCluster, replica, reply.sequence, reply.root).encode());
  }
  Reply unsigned_reply(std::uint32_t from) const {
    Reply out = signed_reply(from);
    out.signed_reply = false;
    out.path.clear();
    return out;
  }
  void hear(const Reply& reply) {
    transport.inbox.emplace_back(reply.replica.value, encode_frame(reply));
    client.receive(now);
  }
  void after(ClientProxy::Clock::duration time) {
    now += time;
    client.drive(now);
  }
  // True if the request is done and its receipt proves the honest outcome.
  bool has_receipt() const {
    return outcomes.size() == 1 && outcomes[0].receipt && verify(*outcomes[0].receipt, roster, checker) &&
           outcomes[0].receipt->results == std::vector<Bytes>{to_bytes("done")};
  }

  testing::FakeLinks fake;
  testing::FakeTransport& transport = *fake.latest;
  Ed25519Signer signer{SigningKey::from_seed(Seed{{5}}), {SignerRole::client, kSelf.value}};
  Roster roster{kCluster};
  Ed25519Checker checker{roster};
  ClientProxy client{{kSelf, kCluster}, find_engine("pbft")->routing_policy(Quorums::byzantine(4)), fake.links, signer};
  ClientProxy::Clock::time_point now{1h};
  std::vector<RequestOutcome> outcomes;
};

BOOST_AUTO_TEST_SUITE(client_receipts)

BOOST_AUTO_TEST_CASE(two_signed_replies_are_a_receipt) {
  ClientRig rig;
  rig.hear(rig.signed_reply(2));
  BOOST_TEST(rig.outcomes.empty());
  rig.hear(rig.signed_reply(1));
  BOOST_TEST(rig.has_receipt());
  BOOST_TEST(rig.outcomes[0].signed_replies == 2u);
}

BOOST_AUTO_TEST_CASE(the_outcome_waits_for_more_signed_replies_and_asks_for_them) {
  ClientRig rig;
  rig.hear(rig.unsigned_reply(0));
  rig.hear(rig.signed_reply(1));
  BOOST_TEST(rig.outcomes.empty());
  const std::size_t sent = rig.transport.sent.size();
  rig.after(500ms);
  BOOST_TEST(rig.transport.sent.size() == sent + 4);  // every replica was asked again
  rig.hear(rig.signed_reply(3));
  BOOST_TEST(rig.has_receipt());
}

BOOST_AUTO_TEST_CASE(without_proofs_the_outcome_comes_alone_after_a_while) {
  ClientRig rig;
  for (const std::uint32_t id : {0u, 1u, 2u}) rig.hear(rig.unsigned_reply(id));
  rig.hear(rig.signed_reply(3));
  rig.after(2900ms);
  BOOST_TEST(rig.outcomes.empty());
  rig.after(200ms);
  BOOST_REQUIRE(rig.outcomes.size() == 1u);
  BOOST_TEST(rig.outcomes[0].status == ReplyStatus::executed);
  BOOST_TEST(!rig.outcomes[0].receipt.has_value());
  BOOST_TEST(rig.outcomes[0].signed_replies == 1u);
  BOOST_TEST(rig.client.outstanding() == 0u);
}

BOOST_AUTO_TEST_CASE(no_lie_gets_into_a_receipt) {
  ClientRig rig;
  rig.hear(rig.signed_reply(3, "a lie"));
  Reply other_root = rig.signed_reply(3);  // the true outcome under a root of its own
  const std::vector<Digest> leaves = {
      result_leaf(kSelf, other_root.number, other_root.request, other_root.results.list())};
  other_root.root = MerkleTree(leaves).root();
  other_root.path_index = 0;
  other_root.path_leaves = 1;
  other_root.path.clear();
  rig.sign(other_root);
  rig.hear(other_root);
  rig.hear(rig.signed_reply(0));  // the outcome is known
  BOOST_TEST(rig.outcomes.empty());
  Reply unfit = rig.signed_reply(3);
  unfit.signature.bytes[0] ^= 1;
  rig.hear(unfit);
  Reply misplaced = rig.signed_reply(3);
  misplaced.path_index = 0;
  rig.hear(misplaced);
  BOOST_TEST(rig.outcomes.empty());
  rig.hear(rig.signed_reply(2));
  BOOST_TEST(rig.has_receipt());
  BOOST_REQUIRE(rig.outcomes[0].receipt->replies.entries.size() == 2u);
  BOOST_TEST(rig.outcomes[0].receipt->replies.entries[0].signer == ReplicaId(0));
  BOOST_TEST(rig.outcomes[0].receipt->replies.entries[1].signer == ReplicaId(2));
}

// The receipt has the same bytes despite retries, duplicates and a replica that forgot its proof.
BOOST_AUTO_TEST_CASE(retries_and_duplicates_give_the_same_receipt) {
  ClientRig plain, bumpy;
  for (const std::uint32_t id : {0u, 1u}) plain.hear(plain.signed_reply(id));
  BOOST_REQUIRE(plain.has_receipt());
  bumpy.hear(bumpy.signed_reply(0));
  bumpy.hear(bumpy.signed_reply(0));
  bumpy.after(600ms);  // sent again to all
  bumpy.hear(bumpy.unsigned_reply(0));
  bumpy.hear(bumpy.unsigned_reply(1));
  BOOST_TEST(bumpy.outcomes.empty());
  bumpy.hear(bumpy.signed_reply(1));
  BOOST_REQUIRE(bumpy.has_receipt());
  BOOST_TEST(encode(*bumpy.outcomes[0].receipt) == encode(*plain.outcomes[0].receipt));
}

BOOST_AUTO_TEST_CASE(what_was_not_executed_has_no_receipt_and_is_not_waited_for) {
  ClientRig rig;
  for (const std::uint32_t id : {0u, 1u}) {
    Reply expired = rig.unsigned_reply(id);
    expired.status = ReplyStatus::expired;
    expired.results = Results();
    rig.hear(expired);
  }
  BOOST_REQUIRE(rig.outcomes.size() == 1u);
  BOOST_TEST(!rig.outcomes[0].receipt.has_value());
}

BOOST_AUTO_TEST_CASE(a_reply_costs_the_check_of_its_own_proof_only) {
  ClientRig rig;
  Reply forged = rig.signed_reply(3);
  forged.signature = rig.signed_reply(2).signature;
  rig.hear(forged);
  rig.hear(rig.unsigned_reply(0));
  const Reply correct = rig.signed_reply(1);

  WorkMeter meter;
  rig.hear(correct);
  BOOST_TEST(meter.take().curve_operations == 1u);
}

BOOST_AUTO_TEST_SUITE_END()

}  // namespace
}  // namespace breakwater::client_receipt_test
