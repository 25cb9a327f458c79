// Signatures in the wrong context, wrong clocks, and false sender names (hazards 31 to 33).
#include <boost/test/unit_test.hpp>

#include "pbft/codec/codec.hpp"
#include "tests/support/assertions.hpp"
#include "tests/support/pbft_config.hpp"
#include "tests/system/hazards/fixture.hpp"

using namespace breakwater;
using namespace breakwater::hazards;
using namespace breakwater::pbft;

BOOST_AUTO_TEST_SUITE(identity)

// Replays an honest statement of replica 1 in the wrong context. `refused` checks that replica 2 rejects a message.
BOOST_AUTO_TEST_CASE(hazard_31_signature_of_another_cluster_kind_or_view) {
  Fixture fixture(group_of(4, {{3, kScripted}}));
  fixture.open();
  const SignedStatement genuine = fixture.sign(StatementKind::commit, 1, 0, 2, hash("a batch", {}));
  const auto refused = [&](const MessagePtr& message, RejectReason reason) {
    const std::uint64_t before = fixture.host(2).rejected(reason);
    fixture.network().inject(ReplicaId(3), ReplicaId(2), message);
    fixture.run_for(5);
    return fixture.host(2).rejected(reason) == before + 1;
  };
  SignedStatement other = genuine;
  other.statement.cluster = hash("another cluster", {});
  BOOST_TEST(refused(std::make_shared<Commit>(other), RejectReason::wrong_cluster));
  const sim::FakeCrypto elsewhere(other.statement.cluster);
  other.signature = elsewhere.sign(other.statement);  // valid in the other cluster
  BOOST_TEST(refused(std::make_shared<Commit>(other), RejectReason::wrong_cluster));
  other.statement.cluster = genuine.statement.cluster;
  BOOST_TEST(refused(std::make_shared<Commit>(other), RejectReason::bad_signature));

  other = genuine;
  other.statement.kind = StatementKind::prepare;
  BOOST_TEST(refused(std::make_shared<Commit>(other), RejectReason::wrong_kind));
  const SignedStatement proposal = fixture.sign(StatementKind::pre_prepare, 0, 0, 2, genuine.statement.digest);
  BOOST_TEST(refused(std::make_shared<Prepare>(other, proposal.statement.signer, proposal.signature),
                     RejectReason::bad_signature));
  other = genuine;
  other.statement.sequence = SequenceNumber(3);
  BOOST_TEST(refused(std::make_shared<Commit>(other), RejectReason::bad_signature));
  other = genuine;
  other.statement.kind = StatementKind::checkpoint;
  other.statement.sequence = SequenceNumber(8);
  BOOST_TEST(refused(std::make_shared<Checkpoint>(other), RejectReason::bad_signature));
  other = genuine;
  other.statement.signer = testing::simulated_config(fixture, 0).signatory(ReplicaId(0));
  BOOST_TEST(refused(std::make_shared<Commit>(other), RejectReason::bad_signature));

  // In the right context the signature is accepted from any sender: a second copy counts as a duplicate.
  fixture.network().inject(ReplicaId(3), ReplicaId(2), std::make_shared<Commit>(genuine));
  fixture.run_for(5);
  BOOST_TEST(refused(std::make_shared<Commit>(genuine), RejectReason::duplicate));
  BOOST_TEST(fixture.accused().empty());
}

// A signature for view 0 is not valid on the same statement for view 1.
BOOST_AUTO_TEST_CASE(hazard_31_signature_of_another_view) {
  Fixture fixture(group_of(4));
  fixture.open();
  fixture.cut_off(0);
  fixture.reserve(1, 101);
  BOOST_TEST(fixture.answered());
  BOOST_TEST(fixture.host(1).status().view.value == 1u);
  SignedStatement old = fixture.sign(StatementKind::commit, 0, 0, 5, hash("a batch", {}));
  old.statement.view = ViewNumber(1);
  fixture.network().inject(ReplicaId(3), ReplicaId(2), std::make_shared<Commit>(old));
  fixture.run_for(5);
  BOOST_TEST(fixture.host(2).rejected(RejectReason::bad_signature) == 1u);
  BOOST_TEST(fixture.heals_and_converges());
}

BOOST_AUTO_TEST_CASE(hazard_32_clocks_an_hour_off_backwards_frozen) {
  constexpr std::int64_t kHour = 3'600'000'000;
  Fixture fixture(group_of(4));
  fixture.open(64);
  std::uint32_t booking = 100;
  const auto busy = [&](int rounds, const auto& set_clocks) {
    for (int i = 0; i < rounds; ++i) {
      set_clocks();
      fixture.reserve(1 + booking % 8, booking);
      ++booking;
      fixture.run_for(300);
      BOOST_TEST(fixture.violation() == "");
      BOOST_TEST(fixture.time_running_back() == "");
    }
  };
  // If a backup's clock is wrong, the others do without its prepares.
  busy(10, [&] { fixture.host(1).condition().clock_skew_us = kHour; });
  BOOST_TEST(fixture.host(1).rejected(RejectReason::time_skew) > 0u);  // that backup votes for nothing new
  BOOST_TEST(fixture.answered());
  fixture.host(1).condition().clock_skew_us = 0;
  // If the primary's clock is set back, its time stands still.
  busy(30, [&] { fixture.host(0).condition().clock_skew_us = -kHour; });
  BOOST_TEST(fixture.answered());
  BOOST_TEST(fixture.highest_view() >= 1u);
  BOOST_TEST(fixture.host(2).status().view_change_reason ==
             ViewChangeReason::planned_hand_over);  // it sees that nobody shares its time
  fixture.host(0).condition().clock_skew_us = 0;
  const std::uint64_t frozen_at = fixture.now_ms();
  busy(10, [&] {
    for (std::uint32_t id = 0; id < 4; ++id) {
      fixture.host(id).condition().clock_skew_us = -static_cast<std::int64_t>(fixture.now_ms() - frozen_at) * 1000;
    }
  });
  busy(10, [&] {  // all clocks are wrong, each differently: safety is required, progress is not
    for (std::uint32_t id = 0; id < 4; ++id)
      fixture.host(id).condition().clock_skew_us = (static_cast<std::int64_t>(id) - 1) * kHour;
  });
  for (std::uint32_t id = 0; id < 4; ++id) fixture.host(id).condition().clock_skew_us = 0;
  BOOST_TEST(fixture.answered());
  BOOST_TEST(fixture.heals_and_converges());
  BOOST_TEST(fixture.accused().empty());
}

// Only a key proves identity: the channel's key for unsigned content, the signer's key for signed content. A name in a
// message proves nothing.
BOOST_AUTO_TEST_CASE(hazard_33_peer_claims_another_name) {
  Fixture fixture(group_of(4, {{3, kScripted}}));
  fixture.open();
  auto status = std::make_shared<Status>(ReplicaId(1));
  status->view = ViewNumber(9);
  const auto decoded = decode_pbft_frame(encode_frame(*status));
  BOOST_REQUIRE(decoded.has_value());
  const SignatureAuthenticator authenticator(fixture.group().crypto(), fixture.group().roster().cluster());
  BOOST_TEST(authenticator.authenticate(*decoded, ReplicaId(3)).dropped == RejectReason::sender_mismatch);
  BOOST_TEST(authenticator.authenticate(*decoded, ReplicaId(1)).good.has_value());

  const std::uint64_t before = fixture.host(2).rejected(RejectReason::sender_mismatch);
  fixture.network().inject(ReplicaId(3), ReplicaId(2), status);
  // The liar signs with its own key under another replica's name. It also sends another's statement in a client's role.
  SignedStatement borrowed = fixture.sign(StatementKind::commit, 1, 0, 2, hash("a batch", {}));
  borrowed.signature = fixture.sign(StatementKind::commit, 3, 0, 2, hash("a batch", {})).signature;
  fixture.network().inject(ReplicaId(3), ReplicaId(2), std::make_shared<Commit>(borrowed));
  SignedStatement as_client = fixture.sign(StatementKind::commit, 1, 0, 3, hash("a batch", {}));
  as_client.statement.signer.role = SignerRole::client;
  fixture.network().inject(ReplicaId(3), ReplicaId(2), std::make_shared<Commit>(as_client));
  SignedStatement non_member = fixture.sign(StatementKind::commit, 1, 0, 3, hash("a batch", {}));
  non_member.statement.signer.id = 77;
  fixture.network().inject(ReplicaId(3), ReplicaId(2), std::make_shared<Commit>(non_member));
  fixture.run_for(5);
  BOOST_TEST(fixture.host(2).rejected(RejectReason::sender_mismatch) == before + 2);
  BOOST_TEST(fixture.host(2).rejected(RejectReason::bad_signature) == 1u);
  BOOST_TEST(fixture.host(2).rejected(RejectReason::unknown_sender) == 1u);
  const auto refused = decode_pbft_frame(encode_frame(Commit(as_client)));
  BOOST_REQUIRE(!refused);
  BOOST_TEST(refused.error() == RejectReason::sender_mismatch);
  BOOST_TEST(fixture.heals_and_converges());
  BOOST_TEST(fixture.accused().empty());
}

BOOST_AUTO_TEST_SUITE_END()
