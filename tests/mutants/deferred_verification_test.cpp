// Directed scenarios for request authenticators, and for proposals that leave before their transaction.
#include <boost/test/unit_test.hpp>

#include "crypto/batch.hpp"
#include "lab/fault/fault.hpp"
#include "pbft/evidence/deferred_verification.hpp"
#include "replica/replica.hpp"
#include "tests/mutants/fixture.hpp"
#include "tests/support/assertions.hpp"
#include "tests/support/engine_rig.hpp"

namespace breakwater::testing::deferred_verification_test {

BOOST_AUTO_TEST_SUITE(directed)

namespace {

constexpr std::uint32_t kByzantineClient = sim::kDesks + 1;

// Replica 0 orders slot 1. After that, the test speaks for it.
ClusterOptions with_scripted_primary() {
  ClusterOptions options;
  options.byzantine = {{0, "silent:from=2"}};
  return options;
}

RequestPtr reservation(Fixture& fixture, std::uint64_t booking) {
  return fixture.cluster.clients().make_signed_request(
      kByzantineClient, 1, booking::Reserve{{{"V"}, std::nullopt, "A"}, std::to_string(booking)});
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
  for (const std::uint32_t id : backups) fixture.cluster.clients().send_request_auth(request, ReplicaId(id));
  fixture.cluster.run_for(10);
}

MessagePtr propose(Fixture& fixture, const RequestPtr& request, const std::vector<std::uint32_t>& backups) {
  const BatchPtr batch = make_batch(AgreedTime(sim::kEpochUs + 1000 * fixture.cluster.now_ms()), {request});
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
  const auto suspects = [&](std::uint32_t id) { return fixture.cluster.host(id).replica().status().suspects; };
  const std::vector<ReplicaId> primary{ReplicaId(0)};
  return fixture.cluster.run_until(
      [&] { return suspects(1) == primary && suspects(2) == primary && suspects(3) == primary; }, 5000);
}

}  // namespace

BOOST_AUTO_TEST_CASE(auth_for_any_body) {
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
BOOST_AUTO_TEST_CASE(auth_for_any_key) {
  const Request request =
      make_request(ClientId(1), RequestNumber(1), encode_commands({to_bytes("book")}, 1, {KeyVersion(1)}), {});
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

BOOST_AUTO_TEST_CASE(operator_deferred) {
  Fixture fixture(with_scripted_primary());
  open(fixture);
  Request request = *fixture.cluster.clients().make_signed_request(0, 1000, booking::Open{"W", "A", 1, {}});
  request.signature.bytes[0] ^= 1;
  send_request_auths(fixture, request, {1, 2, 3});
  propose(fixture, std::make_shared<const Request>(request), {1, 2, 3});
  BOOST_TEST(all_suspect_the_primary(fixture));
  if (has_voted_on_slot_2(fixture, 1)) BOOST_ERROR("violated: a backup prepared a command that no operator signed");
}

// Backups with different secrets hold the same proposals. Each signature must be the first choice of some backup.
BOOST_AUTO_TEST_CASE(check_predictable) {
  const EngineRig rig(1);
  std::set<std::pair<SequenceNumber, std::ptrdiff_t>> chosen;
  for (std::uint64_t secret = 0; secret < 100; ++secret) {
    DeferredVerificationQueue queue(secret);
    for (std::uint64_t n = 1; n <= 3; ++n) {
      const auto proposal = rig.pre_prepare(0, n, make_batch(AgreedTime(1), {rig.request(1, n), rig.request(2, n)}));
      proposal->deferred_signatures = {true, true};
      queue.add(*proposal, nullptr);
    }
    const auto part = queue.take(1);
    BOOST_REQUIRE(std::ranges::count(part->deferred_signatures, false) == 1);
    chosen.emplace(part->sequence(), part->deferred_signatures.front() ? 1 : 0);
  }
  if (chosen.size() < 6) BOOST_ERROR("violated: a primary knows where a bad signature is not checked next");
}

// Slot 33 was prepared in view 0. It is outside the window of a backup that enters view 1 without having executed a
// slot.
BOOST_AUTO_TEST_CASE(fresh_in_new_view) {
  EngineRig rig(2);
  const Certificate stable =
      rig.certificate(StatementKind::checkpoint, {0, 1, 3}, 0, 8, rig.root_of(SequenceNumber(8)));
  const ViewChange::Body body{stable, {rig.prepared(0, 33, rig.batch(1)->digest, {1, 3})}};
  rig.step(rig.honest_new_view(
      1, {rig.view_change(0, 1, 8, body), rig.view_change(1, 1, 8, body), rig.view_change(3, 1, 8, body)}));
  BOOST_REQUIRE(rig.engine->status().view == ViewNumber(1));
  const auto in_view_1 = rig.disk[Table::journal];  // a correct backup convicts the primary below, and leaves the view
  const BatchPtr fresh = rig.batch(2);
  rig.step(rig.pre_prepare(1, 33, fresh));
  rig.one_round = true;
  for (std::uint64_t n = 1; n <= 32; ++n) {
    const Certificate commits = rig.certificate(StatementKind::commit, {0, 1, 3}, n <= 8 ? 0 : 1, n, kNullDigest);
    rig.step(std::make_shared<DecidedSlot>(ReplicaId(0), commits, nullptr));
  }
  rig.perform();
  BOOST_REQUIRE(rig.executed.size() == 32u);
  record_journals(ReplicaId(2), {in_view_1, rig.disk[Table::journal]});
  for (const auto& vote : rig.sent_of<Prepare>()) {
    if (vote->digest() == fresh->digest) BOOST_ERROR("violated: a backup voted against the new-view that it follows");
  }
  BOOST_TEST(rig.accuses(1, EvidenceKind::conflicting_pre_prepares));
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
  fixture.cluster.run_until([&] { return fixture.cluster.now_ms() % sim::kTickMs == 3; }, 100);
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

// A client that authenticates a badly signed request makes a correct primary look slow, but only once.
BOOST_AUTO_TEST_CASE(a_bad_signature_with_authenticators_for_all_costs_one_view_change) {
  Fixture fixture({});
  open(fixture);
  const RequestPtr request = badly_signed(fixture);
  send_request_auths(fixture, *request, {0, 1, 2, 3});
  for (std::uint32_t id = 0; id < 4; ++id) fixture.cluster.clients().send_request(request, ReplicaId(id));
  fixture.cluster.run_for(30'000);
  for (std::uint32_t id = 0; id < 4; ++id) {
    const EngineStatus status = fixture.cluster.host(id).replica().status();
    BOOST_TEST(status.view == ViewNumber(1));
    BOOST_TEST(status.executed == SequenceNumber(1));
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
  for (const std::uint32_t id : {1u, 2u, 3u}) BOOST_TEST(fixture.cluster.host(id).replica().status().view.value == 1u);
}

namespace {

// The Byzantine client has rotated its key in slot 2. The test speaks for the primary from slot 3 on.
struct RotatedFixture : Fixture {
  RotatedFixture() : Fixture(options()) {
    open(*this);
    RotateClient rotation;
    rotation.name = cluster.host(1).replica().group().client(ClientId(kByzantineClient))->name;
    rotation.keys = cluster.clients().make_keys(77);
    cluster.clients().submit_to_group(0, Approve{rotation});
    BOOST_REQUIRE(settles());
    cluster.run_for(100);
    BOOST_REQUIRE(cluster.run_until([&] { return cluster.clients().key_of(kByzantineClient) == KeyVersion(1); }, 1000));
  }
  static ClusterOptions options() {
    ClusterOptions o;
    o.byzantine = {{0, "silent:from=3"}};
    o.may_change = true;
    return o;
  }
  // Its signature holds under the key that it names.
  RequestPtr under_a_false_key() {
    const Bytes command = booking::encode(booking::Reserve{{{"V"}, std::nullopt, "A"}, "9"});
    Request request = make_request(ClientId(kByzantineClient), RequestNumber(2),
                                   encode_commands({command}, 0, {KeyVersion(1), PublicKey{{78}}}), {});
    request.signature = cluster.group().crypto().sign(request_statement(cluster.group().id(), request));
    return std::make_shared<const Request>(std::move(request));
  }
  void propose_in_slot_3(std::vector<RequestPtr> requests) {
    const BatchPtr proposed = make_batch(AgreedTime(sim::kEpochUs + 1000 * cluster.now_ms()), std::move(requests));
    send_as(0, {1, 2, 3},
            std::make_shared<PrePrepare>(sign(StatementKind::pre_prepare, 0, 0, 3, proposed->digest), proposed));
  }
};

}  // namespace

BOOST_AUTO_TEST_CASE(a_bad_signature_under_a_later_key_convicts_even_behind_a_false_key) {
  RotatedFixture fixture;
  fixture.propose_in_slot_3({fixture.under_a_false_key(), badly_signed(fixture)});
  BOOST_TEST(all_suspect_the_primary(fixture));
  BOOST_TEST(fixture.cluster.host(1).convictions().size() == 1u);
}

BOOST_AUTO_TEST_CASE(a_false_key_gets_no_vote_and_convicts_nobody) {
  RotatedFixture fixture;
  fixture.propose_in_slot_3({fixture.under_a_false_key()});
  fixture.cluster.run_for(200);
  BOOST_TEST(fixture.last_sent<Prepare>(1, 0)->sequence().value == 2u);
  BOOST_TEST(fixture.cluster.host(1).convictions().empty());
}

// With its client's authenticators the request is decided. Nothing convicts the primary, so it must not execute.
BOOST_AUTO_TEST_CASE(any_named_key) {
  RotatedFixture fixture;
  const RequestPtr request = fixture.under_a_false_key();
  send_request_auths(fixture, *request, {1, 2, 3});
  fixture.propose_in_slot_3({request});
  fixture.cluster.run_for(200);
  const Replica& backup = fixture.cluster.host(1).replica();
  BOOST_REQUIRE(backup.executed() == SequenceNumber(3));
  if (backup.application().last_position(request->client, session_of(request->number)) != 0)
    BOOST_ERROR("violated: a request executed under a key that is not its client's");
}

BOOST_AUTO_TEST_CASE(a_backup_that_was_cut_off_skips_no_view_after_a_late_resignation) {
  Cluster world({});
  world.clients().submit(0, booking::Open{"V", "A", 2, {}});
  world.run_for(1500);
  MessagePtr resignation;
  world.network().filter([&](ReplicaId from, ReplicaId to, const Message& message) {
    const auto* const asks = dynamic_cast<const pbft::ViewChange*>(&message);
    if (asks != nullptr && from.value == 0 && !resignation) resignation = std::make_shared<pbft::ViewChange>(*asks);
    return from.value != 2 && to.value != 2;
  });
  world.host(0).crash();
  world.host(0).restart();
  world.run_for(12'000);
  world.network().inject(ReplicaId(0), ReplicaId(2), resignation);
  world.run_for(50);
  BOOST_TEST(world.host(2).status().view.value == 1u);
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
  fixture.cluster.run_until([&] { return fixture.cluster.now_ms() % sim::kTickMs == 3; }, 100);
  const MessagePtr proposal = propose(fixture, request, {1});
  fixture.cluster.run_for(2);
  BOOST_REQUIRE(has_voted_on_slot_2(fixture, 1));
  BOOST_REQUIRE(fixture.cluster.host(1).replica().status().suspects.empty());
  fixture.cluster.host(1).crash();
  fixture.cluster.host(1).restart();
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
  if (fixture.cluster.host(0).is_up()) fixture.cluster.host(0).crash();
  fixture.cluster.host(0).restart();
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
  fault::inject(fixture.cluster, fault::CrashAtCommit{ReplicaId(0), 0});
  lose_a_proposal(fixture);
  fixture.check_safe_and_live();
}

BOOST_AUTO_TEST_CASE(a_liar_that_resigns_to_one_backup_moves_all) {
  Fixture fixture(with_scripted_primary());
  open(fixture);
  fixture.send_as(0, {2}, fixture.view_change(0, 1000, 0, {}));
  fixture.cluster.run_for(100);
  for (const std::uint32_t id : {1u, 2u, 3u}) {
    const EngineStatus status = fixture.cluster.host(id).replica().status();
    BOOST_TEST(status.view == ViewNumber(1));
    BOOST_TEST(status.role != ReplicaRole::view_changing);
  }
}

BOOST_AUTO_TEST_SUITE_END()

}  // namespace breakwater::testing::deferred_verification_test
