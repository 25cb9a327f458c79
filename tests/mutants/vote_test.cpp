// Directed scenarios for mutants of quorums and authentication. Each case is named after its mutant. It passes without
// a mutant. With its mutant, an oracle objects.
#include <boost/test/unit_test.hpp>

#include "tests/mutants/fixture.hpp"
#include "tests/support/assertions.hpp"
#include "tests/support/engine_rig.hpp"

namespace breakwater::testing::vote_test {

namespace {

ClusterOptions options(std::map<std::uint32_t, std::string> byzantine, std::uint32_t replicas = 4) {
  ClusterOptions out;
  out.replicas = replicas;
  out.byzantine = std::move(byzantine);
  return out;
}

}  // namespace

BOOST_AUTO_TEST_SUITE(directed)

// A lying primary votes for its own proposal. If that vote counted, a single backup would consider the slot prepared.
BOOST_AUTO_TEST_CASE(primary_prepare_counted) {
  Fixture fixture(options({{0, Fixture::kScripted}}));
  fixture.cluster.run_for(50);  // a replica that has not seen the time does not vote
  const BatchPtr batch = fixture.batch(1, 8841);
  const SignedStatement proposal = fixture.sign(StatementKind::pre_prepare, 0, 0, 1, batch->digest);
  const SignedStatement vote = fixture.sign(StatementKind::prepare, 0, 0, 1, batch->digest);
  fixture.send_as(0, {1}, std::make_shared<PrePrepare>(proposal, batch));
  fixture.send_as(0, {1}, std::make_shared<Prepare>(vote, proposal.statement.signer, proposal.signature));
  fixture.open_voyage();
  fixture.check_safe_and_live();
}

// With n = 5, 2f+1 = 3 is not a quorum. The primary equivocates to two pairs of backups that do not hear each other.
BOOST_AUTO_TEST_CASE(quorum_2f_plus_1) {
  Fixture fixture(options({{0, "equivocate"}}, 5));
  fixture.set_filter([](ReplicaId from, ReplicaId to, const Message&) {
    return from.value == 0 || to.value == 0 || (from.value <= 2) == (to.value <= 2);
  });
  fixture.open_voyage();
  fixture.cluster.run_for(1000);
  fixture.check_safe_and_live();
}

// Somebody else proposes in the primary's name.
BOOST_AUTO_TEST_CASE(pre_prepare_unsigned) {
  Fixture fixture(options({{3, Fixture::kScripted}}));
  const BatchPtr batch = fixture.batch(1, 8841);
  SignedStatement proposal = fixture.sign(StatementKind::pre_prepare, 3, 0, 1, batch->digest);
  proposal.statement.signer.id = 0;
  fixture.send_as(3, {1, 2}, std::make_shared<PrePrepare>(proposal, batch));
  fixture.cluster.run_for(100);
  fixture.open_voyage();
  fixture.check_safe_and_live();
}

// Replica 1 has one batch from the lying primary, and sees a quorum commit another.
BOOST_AUTO_TEST_CASE(match_ignores_digest) {
  Fixture fixture(options({{0, Fixture::kScripted}}));
  fixture.cluster.run_for(50);
  fixture.set_filter([](ReplicaId from, ReplicaId to, const Message& m) {
    return (from.value != 1 && to.value != 1) || m.name() == "commit";
  });
  const auto propose = [&](const BatchPtr& batch, const std::vector<std::uint32_t>& to) {
    const SignedStatement proposal = fixture.sign(StatementKind::pre_prepare, 0, 0, 1, batch->digest);
    fixture.send_as(0, to, std::make_shared<PrePrepare>(proposal, batch));
  };
  const BatchPtr chosen = fixture.batch(1, 8841);
  propose(fixture.batch(2, 8842), {1});
  propose(chosen, {2, 3});
  fixture.send_as(0, {1, 2, 3}, std::make_shared<Commit>(fixture.sign(StatementKind::commit, 0, 0, 1, chosen->digest)));
  fixture.cluster.run_for(200);
  fixture.check_safe_and_live();
}

// A liar forges view-changes in the others' names. Their real view-changes then seem to contradict the forged ones, and
// the next primary builds a view on them. It reads their bodies only the second time, once it has joined.
BOOST_AUTO_TEST_CASE(view_change_unsigned) {
  Fixture fixture(options({{3, Fixture::kScripted}}));
  fixture.open_voyage();
  fixture.settles();
  for (const std::uint32_t victim : {0u, 2u, 0u, 2u}) {
    const auto honest = fixture.view_change(3, 1, 0, {});
    SignedStatement forged = honest->header;
    forged.statement.signer.id = victim;
    fixture.send_as(3, {1}, std::make_shared<ViewChange>(forged, honest->body, honest->encoded_body));
  }
  fixture.cluster.run_for(100);
  fixture.reserve(1, 8841);
  fixture.check_safe_and_live();
}

// A prepare is passed on as its signer's commit. That signer has not prepared, and real commits are lost.
BOOST_AUTO_TEST_CASE(no_domain_tag) {
  Fixture fixture(options({{3, Fixture::kScripted}}));
  fixture.set_filter([](ReplicaId, ReplicaId to, const Message& m) {
    return m.name() != "commit" && (to.value != 1 || m.name() != "prepare");
  });
  fixture.open_voyage();
  fixture.cluster.run_for(200);
  const auto prepare = fixture.last_sent<Prepare>(1, 0);
  BOOST_REQUIRE(prepare != nullptr);
  SignedStatement passed_off = prepare->header;
  passed_off.statement.kind = StatementKind::commit;
  fixture.send_as(3, {0, 2}, std::make_shared<Commit>(passed_off));
  fixture.send_as(3, {0, 2}, std::make_shared<Commit>(fixture.sign(StatementKind::commit, 3, 0, 1, prepare->digest())));
  fixture.cluster.run_for(100);
  fixture.check_safe_and_live();
}

BOOST_AUTO_TEST_CASE(client_unsigned) {
  Fixture fixture(options({{0, "forge"}}));
  fixture.open_voyage();
  fixture.reserve(1, 8841);
  fixture.reserve(2, 8842);
  fixture.check_safe_and_live();
}

// Few seeds have a primary that proposes a time far ahead of every correct clock.
BOOST_AUTO_TEST_CASE(any_time) {
  constexpr std::uint64_t kHourUs = 3'600'000'000;
  EngineRig rig(1);
  rig.step(rig.pre_prepare(0, 1, rig.batch(1, EngineRig::kNowUs + kHourUs)));
  if (!rig.sent_of<Prepare>().empty()) BOOST_ERROR("violated: agreed-time: a backup prepares a batch of the next hour");
}

BOOST_AUTO_TEST_SUITE_END()

}  // namespace breakwater::testing::vote_test
