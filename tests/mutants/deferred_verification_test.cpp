// Directed scenarios for request authenticators, and for proposals that leave before their transaction.
#include <boost/test/unit_test.hpp>

#include "crypto/batch.hpp"
#include "pbft/deferred_verification.hpp"
#include "tests/mutants/fixture.hpp"

namespace breakwater::testing::deferred_verification_test {

BOOST_AUTO_TEST_SUITE(directed)

namespace {

constexpr std::uint32_t kByzantineClient = Cluster::kDesks + 1;

// Replica 0 orders slot 1. After that, the test speaks for it.
ClusterOptions with_scripted_primary() {
  ClusterOptions options;
  options.byzantine = {{0, "silent:from=2"}};
  return options;
}

RequestPtr reservation(Fixture& fixture, std::uint64_t booking) {
  return fixture.cluster.make_signed_request(kByzantineClient, 1,
                                             booking::Reserve{{{"V"}, std::nullopt, "A"}, std::to_string(booking)});
}

RequestPtr badly_signed(Fixture& fixture) {
  Request request = *reservation(fixture, 7);
  request.signature.bytes[0] ^= 1;
  return std::make_shared<const Request>(std::move(request));
}

void open(Fixture& fixture) {
  fixture.open_voyage();
  BOOST_REQUIRE(fixture.settles());
}

void send_request_auths(Fixture& fixture, const Request& request, const std::vector<std::uint32_t>& backups) {
  fixture.vouched.push_back(request);
  for (const std::uint32_t id : backups) fixture.cluster.send_request_auth(request, ReplicaId(id));
  fixture.cluster.run_for(10);
}

MessagePtr propose(Fixture& fixture, const RequestPtr& request, const std::vector<std::uint32_t>& backups) {
  const BatchPtr batch = make_batch(AgreedTime(Cluster::kEpochUs + 1000 * fixture.cluster.now_ms()), {request});
  const SignedStatement header = fixture.sign(StatementKind::pre_prepare, 0, 0, 2, batch->digest);
  const auto proposal = std::make_shared<PrePrepare>(header, batch);
  fixture.send_as(0, backups, proposal);
  return proposal;
}

bool has_voted_on_slot_2(const Fixture& fixture, std::uint32_t id) {
  const auto vote = fixture.last_sent<Prepare>(id, 0);
  return vote != nullptr && vote->sequence() == SequenceNumber(2);
}

bool all_suspect_the_primary(Fixture& fixture) {
  const auto suspects = [&](std::uint32_t id) { return fixture.cluster.replica(id).status().suspects; };
  const std::vector<ReplicaId> primary{ReplicaId(0)};
  return fixture.cluster.run_until(
      [&] { return suspects(1) == primary && suspects(2) == primary && suspects(3) == primary; }, 5000);
}

}  // namespace

BOOST_AUTO_TEST_CASE(notice_of_any_body) {
  for (const bool changes_body : {true, false}) {
    Fixture fixture(with_scripted_primary());
    open(fixture);
    const RequestPtr last_sent = reservation(fixture, 7);
    Request other = changes_body ? *reservation(fixture, 8) : *badly_signed(fixture);
    if (changes_body) other.signature = last_sent->signature;
    send_request_auths(fixture, *last_sent, {1, 2, 3});
    propose(fixture, std::make_shared<const Request>(std::move(other)), {1, 2, 3});
    fixture.cluster.run_for(100);
    if (has_voted_on_slot_2(fixture, 1))
      BOOST_ERROR("violated: a backup prepared what the client neither authenticated nor signed");
  }
}

// A thief with the client's old key must not vouch for requests under the next one.
BOOST_AUTO_TEST_CASE(notice_of_any_key) {
  const Request request =
      make_request(ClientId(1), RequestNumber(1), encode_commands({to_bytes("book")}, 1, KeyVersion(1)), {});
  RequestAuthTable request_auths;
  request_auths.add(request.client, KeyVersion(0), request_auth_of(request));
  if (request_auths.covers(request)) BOOST_ERROR("violated: the channel of an old key vouches for a new one");
  request_auths.add(request.client, KeyVersion(1), request_auth_of(request));
  BOOST_TEST(request_auths.covers(request));
}

BOOST_AUTO_TEST_CASE(never_checked_later) {
  Fixture fixture(with_scripted_primary());
  open(fixture);
  const RequestPtr request = badly_signed(fixture);
  send_request_auths(fixture, *request, {1, 2, 3});
  propose(fixture, request, {1, 2, 3});
  if (!all_suspect_the_primary(fixture))
    BOOST_ERROR("violated: a primary proposed a bad signature, and is not suspected");
  BOOST_TEST(has_voted_on_slot_2(fixture, 1));
  fixture.reserve(1, 101);
  fixture.check_safe_and_live();
}

// Replicas 1 and 2 prepare before they verify. Replica 3 has no request authenticator, and the next view needs its
// vote.
BOOST_AUTO_TEST_CASE(repeated_body_judged) {
  ClusterOptions options = with_scripted_primary();
  options.min_delay_ms = options.max_delay_ms = 1;  // they are prepared before their next tick
  Fixture fixture(options);
  open(fixture);
  const RequestPtr request = badly_signed(fixture);
  send_request_auths(fixture, *request, {1, 2});
  fixture.cluster.run_until([&] { return fixture.cluster.now_ms() % Cluster::kTickMs == 3; }, 100);
  fixture.set_filter(
      [](ReplicaId, ReplicaId to, const Message& m) { return to != ReplicaId(3) || m.name() != "pre-prepare"; });
  propose(fixture, request, {1, 2});
  fixture.reserve(1, 101);
  if (!fixture.settles()) BOOST_ERROR("violated: a batch that was prepared before its verification stops the group");
  const auto view_change = fixture.last_sent<ViewChange>(1, 1);
  BOOST_REQUIRE(view_change != nullptr);
  BOOST_TEST(view_change->body.prepared.size() == 2u);
  fixture.check_safe_and_live();
}

// A client that authenticates a badly signed request must not get a correct primary replaced.
BOOST_AUTO_TEST_CASE(a_bad_signature_with_authenticators_for_all_replaces_no_primary) {
  Fixture fixture({});
  open(fixture);
  const RequestPtr request = badly_signed(fixture);
  send_request_auths(fixture, *request, {0, 1, 2, 3});
  for (std::uint32_t id = 0; id < 4; ++id) fixture.cluster.send_request(request, ReplicaId(id));
  fixture.cluster.run_for(30'000);
  for (std::uint32_t id = 0; id < 4; ++id) {
    const EngineStatus status = fixture.cluster.replica(id).status();
    BOOST_TEST((status.view == ViewNumber(0) && status.executed == SequenceNumber(1)));
  }
}

// The backup without a request authenticator leaves the view at once. The others must not go on without it.
BOOST_AUTO_TEST_CASE(a_backup_that_finds_a_bad_signature_is_not_left_alone) {
  Fixture fixture(with_scripted_primary());
  open(fixture);
  const RequestPtr request = badly_signed(fixture);
  send_request_auths(fixture, *request, {1, 2});
  propose(fixture, request, {1, 2, 3});
  BOOST_TEST(all_suspect_the_primary(fixture));
  fixture.cluster.run_for(100);
  for (const std::uint32_t id : {1u, 2u, 3u}) BOOST_TEST(fixture.cluster.replica(id).status().view.value == 1u);
}

// Replica 3 skips the first request, and finds proof in the second. The others must read on after the first.
BOOST_AUTO_TEST_CASE(a_bad_signature_under_a_later_key_hides_no_proof) {
  ClusterOptions options = with_scripted_primary();
  options.may_change = true;
  Fixture fixture(options);
  Cluster& world = fixture.cluster;
  open(fixture);
  RotateClient rotation;
  rotation.name = world.replica(1).group().client(ClientId(17))->name;
  rotation.keys.key.bytes[0] = rotation.keys.transport_key.bytes[0] = 77;
  world.submit_to_group(0, Approve{rotation});
  world.run_for(500);
  world.use_key(17, KeyVersion(1));
  std::vector<RequestPtr> requests;
  for (const std::uint32_t client : {17u, 18u}) {
    Request request = *world.make_signed_request(client, 1, booking::Cancel{"1"});
    request.signature.bytes[0] ^= 1;
    requests.push_back(std::make_shared<const Request>(request));
  }
  send_request_auths(fixture, *requests[0], {3});
  const BatchPtr batch = make_batch(AgreedTime(Cluster::kEpochUs + 1000 * world.now_ms()), requests);
  const pbft::Config& config = world.config(0);
  const Statement statement{StatementKind::pre_prepare,      config.cluster,
                            config.signatory(ReplicaId(0)),  ViewNumber(0),
                            world.status(1).executed.next(), batch->digest};
  fixture.send_as(
      0, {3}, std::make_shared<pbft::PrePrepare>(SignedStatement{statement, world.signer(0).sign(statement)}, batch));
  BOOST_TEST(all_suspect_the_primary(fixture));
}

BOOST_AUTO_TEST_CASE(a_backup_that_was_cut_off_skips_no_view_after_a_late_resignation) {
  Cluster world({});
  world.submit(0, booking::Open{"V", "A", 2, {}});
  world.run_for(1500);
  MessagePtr resignation;
  world.filter([&](ReplicaId from, ReplicaId to, const Message& message) {
    const auto* const asks = dynamic_cast<const pbft::ViewChange*>(&message);
    if (asks != nullptr && from.value == 0 && !resignation) resignation = std::make_shared<pbft::ViewChange>(*asks);
    return from.value != 2 && to.value != 2;
  });
  world.crash(0);
  world.restart(0);
  world.run_for(12'000);
  world.inject(ReplicaId(0), ReplicaId(2), resignation);
  world.run_for(50);
  BOOST_TEST(world.status(2).view.value == 1u);
}

// The same as a_backup_that_finds_a_bad_signature_is_not_left_alone, when the others have forgotten what they have not
// verified.
BOOST_AUTO_TEST_CASE(a_proposal_is_verified_again_after_a_restart) {
  ClusterOptions options = with_scripted_primary();
  options.min_delay_ms = options.max_delay_ms = 1;
  Fixture fixture(options);
  open(fixture);
  const RequestPtr request = badly_signed(fixture);
  send_request_auths(fixture, *request, {1});
  fixture.cluster.run_until([&] { return fixture.cluster.now_ms() % Cluster::kTickMs == 3; }, 100);
  const MessagePtr proposal = propose(fixture, request, {1});
  fixture.cluster.run_for(2);
  BOOST_REQUIRE(has_voted_on_slot_2(fixture, 1) && fixture.cluster.replica(1).status().suspects.empty());
  fixture.cluster.crash(1);
  fixture.cluster.restart(1);
  fixture.send_as(0, {3}, proposal);
  BOOST_TEST(all_suspect_the_primary(fixture));
}

namespace {

// The primary dies with a proposal on its way that its store does not hold. Only replica 1 gets that proposal.
void lose_a_proposal(Fixture& fixture) {
  fixture.set_filter(
      [](ReplicaId from, ReplicaId to, const Message&) { return from == ReplicaId(0) && to == ReplicaId(1); });
  fixture.reserve(1, 101);
  fixture.cluster.run_for(20);
  if (fixture.cluster.is_up(0)) fixture.cluster.crash(0);
  fixture.cluster.restart(0);
  fixture.reserve(2, 102);
  fixture.cluster.run_for(20);
  fixture.clear_filter();
}

}  // namespace

BOOST_AUTO_TEST_CASE(leads_again) {
  Fixture fixture({});
  open(fixture);
  lose_a_proposal(fixture);
  const std::uint64_t healed = fixture.cluster.now_ms();
  fixture.check_safe_and_live();
  BOOST_TEST(fixture.cluster.now_ms() - healed < 1500u);  // no backup waits for its timeout
}

BOOST_AUTO_TEST_CASE(lead_unsaved) {
  Fixture fixture({});
  fixture.cluster.run_for(100);
  fixture.cluster.apply({0, sim::FaultKind::crash_at_commit, 0, 0, 0});
  lose_a_proposal(fixture);
  fixture.check_safe_and_live();
}

BOOST_AUTO_TEST_CASE(a_liar_that_resigns_to_one_backup_moves_all) {
  Fixture fixture(with_scripted_primary());
  open(fixture);
  fixture.send_as(0, {2}, fixture.view_change(0, 1000, 0, {}));
  fixture.cluster.run_for(100);
  for (const std::uint32_t id : {1u, 2u, 3u}) {
    const EngineStatus status = fixture.cluster.replica(id).status();
    BOOST_TEST((status.view == ViewNumber(1) && status.role != "view-changing"));
  }
}

BOOST_AUTO_TEST_SUITE_END()

}  // namespace breakwater::testing::deferred_verification_test
