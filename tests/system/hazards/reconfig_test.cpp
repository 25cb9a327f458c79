// What could go wrong where one configuration ends and the next begins.
#include "crypto/batch.hpp"
#include "lab/fault/fault.hpp"
#include "lab/sim/cluster/rosters.hpp"
#include "lab/sim/reconfiguration_schedule.hpp"
#include "raft/messages.hpp"
#include "replica/reconfig/membership/past_memberships.hpp"
#include "tests/support/assertions.hpp"
#include "tests/support/filters.hpp"
#include "tests/support/install_counter.hpp"
#include "tests/support/reconfig_cluster.hpp"

namespace breakwater::hazards::reconfiguration_test {

using testing::changing;
using testing::ReconfigCluster;

BOOST_AUTO_TEST_SUITE(reconfiguration)

BOOST_AUTO_TEST_CASE(a_member_that_alone_got_the_last_slot_stays_and_serves_it) {
  ReconfigCluster world(changing("pbft", 0));
  sim::apply_reconfiguration_schedule(world, {.byzantine_id = 0,
                                              .gets_commits = 0b0010,
                                              .gets_byzantine_vote = 0b1110,
                                              .vote_delivered_from = 0b1110,
                                              .crash = {}});
  BOOST_REQUIRE(world.soon([&] { return world.host(1).replica().group().end().has_value(); }));
  world.run_for(300);
  BOOST_TEST(world.configurations() == 1u);
  BOOST_TEST(!world.host(2).replica().group().end());
  world.host(0).crash();
  world.network().heal();
  BOOST_TEST(world.soon([&] { return world.configurations() == 2 && world.group_changes().has_begun(); }));
  world.check_safe_and_live();
}

// All four members are replaced, and newcomer 7 lies. So the new group cannot do without newcomer 5.
BOOST_AUTO_TEST_CASE(a_newcomer_that_misses_the_certificate_asks_the_members_of_its_plan) {
  for (const bool has_last_slot : {true, false}) {
    BOOST_TEST_INFO_SCOPE("it has " << (has_last_slot ? "" : "not ") << "executed the last slot");
    ReconfigCluster world(changing("pbft", 7));
    const Reconfigure reconfigure = world.prepare({.add = {4, 5, 6, 7}, .remove = {0, 1, 2, 3}});
    sim::Host& late = world.host(5);
    // The members' end votes are held back, until the newcomer has all that it is to get.
    world.network().filter([](ReplicaId, ReplicaId, const Message& m) { return chain_body<EndVote>(m) == nullptr; });
    if (!has_last_slot) late.pause(10 * ReconfigCluster::kTimeoutMs);
    world.ask_group(reconfigure);
    if (has_last_slot) BOOST_REQUIRE(world.soon([&] { return late.replica().group().end().has_value(); }));
    late.pause(10 * ReconfigCluster::kTimeoutMs);
    world.network().stall([&](sim::Party& dialer, sim::Party&) { return &dialer == &late; });
    world.network().heal();
    const auto has_left = [&](std::uint32_t id) { return world.host(id).is_free(); };
    BOOST_REQUIRE(world.soon([&] { return has_left(0) && has_left(1) && has_left(2) && has_left(3); }));
    BOOST_REQUIRE(late.reconfigurator().chain().reconfigurations().empty());

    world.host(7).crash();
    late.resume();
    BOOST_TEST(world.soon([&] { return world.group_changes().has_begun(); }));
    BOOST_TEST(!world.faults().counts().contains("cluster-file-copied"));
    world.check_safe_and_live();
  }
}

BOOST_AUTO_TEST_CASE(a_genuine_certificate_fits_no_other_successor) {
  ReconfigCluster world(changing("pbft", 3));
  const Reconfigure reconfigure = world.prepare({});
  testing::keep_from(world, 2);
  world.ask_group(reconfigure);
  BOOST_REQUIRE(world.soon([&] { return world.configurations() == 2; }));
  const Reconfiguration genuine = world.group().history().reconfigurations().at(0);
  std::vector<Reconfiguration> forged(4, genuine);
  forged[0].next.first = ReplicaId(3);
  forged[1].slot = genuine.slot.next();
  forged[2].root = hash("another state", {});
  forged[3].votes.clear();
  const auto believes = [&](const Reconfiguration& reconfiguration) {
    world.network().inject(ReplicaId(3), ReplicaId(2),
                           std::make_shared<ChainMessage>(ReplicaId(3), ChainResponse{{reconfiguration}}));
    world.run_for(10);
    return !world.host(2).reconfigurator().chain().reconfigurations().empty();
  };
  for (const Reconfiguration& reconfiguration : forged) BOOST_TEST(!believes(reconfiguration));
  BOOST_TEST(believes(genuine));
  world.check_safe_and_live();
}

// Four become seven. Member 2 never saw the last slot, member 3 lies, and then member 1 falls to a thief.
BOOST_AUTO_TEST_CASE(liars_and_a_late_member_cannot_revive_a_configuration) {
  ReconfigCluster world(changing("pbft", 3));
  const Reconfigure reconfigure = world.prepare({.add = {4, 5, 6}});
  testing::keep_from(world, 2);
  world.ask_group(reconfigure);
  world.run_for(500);
  const Configuration& first = world.group().history().entries().front().configuration;
  for (const std::uint32_t id : {0u, 1u}) {
    BOOST_TEST(std::ranges::count(world.host(id).key_ring().signing_keys(), first.member(ReplicaId(id))->key) == 0);
  }
  BOOST_TEST(world.clients().chain_of(9).reconfigurations().empty());
  fault::inject(world, fault::LeakKeys{});
  world.run_for(10);
  BOOST_TEST(world.clients().chain_of(9).reconfigurations().empty());
  BOOST_TEST(world.host(2).rejected(RejectReason::bad_certificate) == 1u);
  world.check_safe_and_live();
}

// Each member dies at each of its next transactions and sends, and starts again at once.
BOOST_AUTO_TEST_CASE(nothing_above_the_last_slot_survives_a_crash) {
  for (std::uint32_t trial = 0; trial < 24; ++trial) {
    BOOST_TEST_INFO_SCOPE("trial " << trial);
    ReconfigCluster world(changing("pbft"));
    const Reconfigure reconfigure = world.prepare({});
    std::size_t ordered = 0, sale = 0;
    world.decide_in_reverse([&] { ordered = world.clients().submit_to_group(0, reconfigure); },
                            [&] { sale = world.reserve(1); });
    const std::uint32_t victim = trial % 2, step = trial / 4;
    if (trial / 2 % 2 == 0) world.host(victim).condition().fail_commit(step);
    else world.host(victim).condition().crash_before_send(step);
    BOOST_TEST(world.soon([&] { return !world.host(victim).is_up() || world.all_answered(); }));
    world.faults().recover();
    BOOST_REQUIRE(world.soon([&] { return world.all_answered() && world.group_changes().has_begun(); }));
    BOOST_TEST(world.group().history().latest().base == world.clients().submission(ordered).sequence);
    BOOST_TEST(world.clients().submission(sale).sequence > world.clients().submission(ordered).sequence);
    world.check_safe_and_live();
  }
}

BOOST_AUTO_TEST_CASE(a_request_signed_before_a_reconfiguration_executes_and_convicts_nobody) {
  ReconfigCluster world(changing("pbft"));
  const RequestPtr request =
      world.clients().make_signed_request(1, 1, booking::Reserve{{{"V"}, std::nullopt, "A"}, "77"});
  BOOST_REQUIRE(world.changes({.first = 2}));
  world.send_to_members(request);
  world.run_for(200);
  for (std::uint32_t id = 0; id < 4; ++id) {
    BOOST_TEST(world.host(id).replica().application().last_position(ClientId(1), kSharedSession) == 1u);
    BOOST_TEST(world.host(id).convictions().empty());
    BOOST_TEST(world.host(id).status().view.value == 0u);
  }
  world.check_safe_and_live();
}

BOOST_AUTO_TEST_CASE(all_are_ready_or_named_as_absent) {
  ReconfigCluster world(changing("pbft"));
  const sim::Operator& active_operator = world.group_changes().start({.add = {4, 5, 6}});
  world.run_for(10);
  world.host(5).crash();
  world.host(6).crash();
  world.run_for(1000);
  const std::set<ReplicaId> gone{ReplicaId(5), ReplicaId(6)};
  BOOST_TEST(world.ask_group(active_operator.reconfigure(), sim::kSecondOperator) ==
             (GroupResult{GroupReason::not_ready, 0, gone}));
  PlannedChange three_absent = active_operator.plan();
  three_absent.absent = {ReplicaId(4), ReplicaId(5), ReplicaId(6)};
  BOOST_TEST(world.ask_group(Approve{three_absent}, sim::kSecondOperator)->reason == GroupReason::cannot_start);
  BOOST_TEST(world.soon([&] { return active_operator.has_succeeded(); }));
  BOOST_TEST(active_operator.plan().absent == gone);
  world.check_safe_and_live();
}

// The leader gives one follower another sale. That breaks Raft's promise, so the oracles are not asked.
BOOST_AUTO_TEST_CASE(a_raft_member_with_another_state_takes_the_right_one_into_pbft) {
  ReconfigCluster world(changing("raft"));
  const std::uint32_t leader = world.leader(), odd = (leader + 1) % 3;
  const RequestPtr other =
      world.clients().make_signed_request(2, 1, booking::Reserve{{{"V"}, std::nullopt, "A"}, "77"});
  world.network().filter([&](ReplicaId from, ReplicaId to, const Message& m) {
    const auto* const append = dynamic_cast<const raft::AppendEntries*>(&m);
    if (append == nullptr || append->entries.empty() || to.value != odd) return true;
    const auto falsified = std::make_shared<raft::AppendEntries>(*append);
    falsified->entries.back().batch = make_batch(falsified->entries.back().batch->time, {other});
    world.network().inject(from, to, falsified);
    return false;
  });
  world.reserve(1);
  world.run_for(300);
  world.network().heal();
  BOOST_REQUIRE(world.host(odd).replica().state_digest() != world.host(leader).replica().state_digest());

  const sim::Operator& active_operator = world.group_changes().start({.add = {3}, .engine = "pbft"});
  world.run_for(1000);
  const GroupResult refusal{GroupReason::not_ready, 0, {ReplicaId(odd)}};
  BOOST_TEST(world.ask_group(active_operator.reconfigure(), sim::kSecondOperator) == refusal);
  BOOST_REQUIRE(world.soon([&] { return active_operator.has_succeeded() && world.group_changes().has_begun(); }));
  BOOST_TEST(world.host(odd).replica().state_digest() == world.host(leader).replica().state_digest());
  world.host(3).crash();  // now it is needed
  world.reserve(1);
  BOOST_TEST(world.settles());

  // Its store tells an audit that it voted in the Raft configuration, and which state it gave up there.
  const Chain& chain = world.group().history();
  const Store store = Store::open(world.host(odd).disk(), world.group().identity_of(ReplicaId(odd))).value();
  const MembershipRecord without_a_past{chain.latest().name, false, SequenceNumber(0)};
  BOOST_TEST(voted_in(store, without_a_past, chain).value() == std::set{chain.group()});
  const std::vector<AbandonedState> given_up = abandoned_states(store).value();
  BOOST_REQUIRE(!given_up.empty());
  BOOST_TEST(given_up.back().chain_entry == chain.group());
  BOOST_TEST(given_up.back().root != chain.reconfigurations().front().root);
}

// Anyone who kept the signatures could carry out that plan later. Its keys must still exist then.
BOOST_AUTO_TEST_CASE(a_key_that_has_signed_readiness_outlives_its_plan) {
  ReconfigCluster world(changing("pbft"));
  const Reconfigure reconfigure = world.prepare({});
  const PublicKeys planned = world.host(1).replica().group().plan()->next.member(ReplicaId(1))->keys();
  BOOST_TEST(world.ask_group(Approve{DropPlan{reconfigure.plan}}) == GroupResult{});
  for (int round = 0; round < 2; ++round) {
    world.run_for(31'000);
    for (int i = 0; i < 20; ++i)
      world.clients().ask(0, 1, {.with_next_keys = true, .challenge = Digest{SigningKey::random_seed().bytes}});
  }
  const std::vector<SecretKeys> spares = world.host(1).key_ring().spares();
  BOOST_TEST(spares.size() == 9u);
  BOOST_TEST(std::ranges::count(spares, planned, &SecretKeys::public_keys) == 1);
}

BOOST_AUTO_TEST_CASE(the_group_refuses_a_key_that_is_not_valid) {
  ReconfigCluster world(changing("pbft"));
  const PublicKeys valid = SecretKeys::random().public_keys();
  for (const PublicKeys& keys : {PublicKeys{{{3}}, valid.transport_key}, PublicKeys{valid.key, {{3}}}}) {
    BOOST_TEST(world.ask_group(Approve{AddClient{"night", ClientRole::writer, keys}})->reason ==
               GroupReason::malformed);
    const RotateClient rotate{sim::client_name(ClientId(5)), KeyVersion(0), keys};
    BOOST_TEST(world.ask_group(Approve{rotate})->reason == GroupReason::malformed);
  }
  ChainEntry older = world.group().history().latest();  // its slots must execute as they once did
  older.configuration.protocol_version = kOldestProtocolVersion;
  GroupState state(world.group().roster());
  state.enter(older);
  const GroupCommand add = Approve{AddClient{"night", ClientRole::writer, {{{3}}, valid.transport_key}}};
  BOOST_TEST(state.apply(encode(add), {ClientId(0), ClientRole::operator_role, {}}, SequenceNumber(1), true).reason ==
             GroupReason::none);
}

BOOST_AUTO_TEST_CASE(one_operator_cannot_add_another) {
  sim::ClusterOptions options = changing("pbft");
  options.operators_needed = 2;
  ReconfigCluster world(options);
  const Approve add{AddClient{"accomplice", ClientRole::operator_role, SecretKeys::random().public_keys()}};
  const std::size_t before = world.host(0).replica().group().clients().size();
  for (int again = 0; again < 2; ++again)
    BOOST_TEST(world.ask_group(add) == (GroupResult{GroupReason::approvals_missing, 1}));
  BOOST_TEST(world.ask_group(add, 1)->reason == GroupReason::not_permitted);
  BOOST_TEST(world.host(0).replica().group().clients().size() == before);
  BOOST_TEST(world.ask_group(add, sim::kSecondOperator) == GroupResult{});
  world.check_safe_and_live();
  BOOST_TEST(world.host(0).replica().group().clients().size() == before + 1);
}

BOOST_AUTO_TEST_CASE(a_request_just_behind_its_keys_rotation_runs_once_under_the_new_key) {
  ReconfigCluster world(changing("pbft"));
  const Approve rotation{RotateClient{sim::client_name(ClientId(5)), KeyVersion(0), world.clients().make_keys(1)}};
  std::size_t sale = 0;
  world.decide_in_reverse([&] { world.clients().submit_to_group(0, rotation); }, [&] { sale = world.reserve(5); });
  BOOST_REQUIRE(world.settles());
  BOOST_TEST(world.clients().submission(sale).result->accepted);
  BOOST_TEST(world.clients().submission(sale).number.value == 1u);
  BOOST_TEST(key_version_of(world.clients().submission(sale).request->body).value == 1u);
  BOOST_TEST(world.host(1).convictions().empty());
  world.check_safe_and_live();
}

// The simulated client must not take the key of a second rotation that nobody has approved.
BOOST_AUTO_TEST_CASE(a_refused_client_takes_no_key_that_was_only_proposed) {
  ReconfigCluster world(changing("pbft"));
  const Approve rotation{RotateClient{sim::client_name(ClientId(5)), KeyVersion(0), world.clients().make_keys(1)}};
  BOOST_TEST(world.ask_group(rotation) == GroupResult{});
  const std::size_t sale = world.reserve(5);
  world.clients().make_keys(2);
  BOOST_REQUIRE(world.settles());
  BOOST_TEST(world.clients().submission(sale).result->accepted);
  BOOST_TEST(key_version_of(world.clients().submission(sale).request->body).value == 1u);
}

// Two backups get a badly signed request from its desk, and the primary proposes it to them. If they prepared it, the
// next view would need the third backup to take a body whose signature it cannot accept.
BOOST_AUTO_TEST_CASE(a_badly_signed_request_at_two_backups_does_not_stop_the_next_view) {
  ReconfigCluster world(changing("pbft", 0));
  Request badly_signed =
      *world.clients().make_signed_request(5, 1, booking::Reserve{{{"V"}, std::nullopt, "A"}, "900"});
  badly_signed.signature.bytes[0] ^= 1;
  const auto request = std::make_shared<const Request>(badly_signed);
  const BatchPtr batch = make_batch(AgreedTime(sim::kEpochUs + world.now_ms() * 1000), {request});
  const Statement proposal{StatementKind::pre_prepare,
                           world.group().history().group(),
                           {SignerRole::replica, 0},
                           ViewNumber(0),
                           world.host(1).replica().executed().next(),
                           batch->digest};
  bool was_prepared = false;
  world.network().filter([&](ReplicaId, ReplicaId, const Message& m) {
    was_prepared |= dynamic_cast<const pbft::Prepare*>(&m) != nullptr && world.host(1).status().view == ViewNumber(0);
    return true;
  });
  for (const ReplicaId backup : {ReplicaId(1), ReplicaId(2)}) {
    world.clients().send_request(request, backup);
    world.network().inject(
        ReplicaId(0), backup,
        std::make_shared<pbft::PrePrepare>(SignedStatement{proposal, world.group().crypto().sign(proposal)}, batch),
        20);
  }
  world.run_for(100);
  BOOST_TEST(!was_prepared);
  BOOST_TEST(world.host(1).status().suspects.size() == 1u);
  BOOST_TEST(world.host(2).status().suspects.size() == 1u);
  world.host(0).crash();
  world.check_safe_and_live();
}

BOOST_AUTO_TEST_CASE(a_high_term_does_not_outlast_its_configuration) {
  ReconfigCluster world(changing("raft"));
  for (int terms = 0; terms < 4; ++terms) {
    const std::uint32_t leader = world.leader();
    world.host(leader).crash();
    world.reserve(1);
    BOOST_REQUIRE(world.settles());
    world.host(leader).restart();
  }
  BOOST_REQUIRE(world.changes({.add = {3}, .engine = "pbft", .first = 3}));
  std::size_t copies_at_primary = 0;
  world.hooks().on_request = [&](std::uint32_t to, const Request&, const auto&) { copies_at_primary += to == 3; };
  const std::size_t sale = world.reserve(1);
  BOOST_REQUIRE(world.settles());
  const sim::Submission& answered = world.clients().submission(sale);
  BOOST_TEST(copies_at_primary == 1u);
  BOOST_TEST(answered.closed_ms - answered.submitted_ms < 300u);  // before the client's timer has expired
  BOOST_TEST(world.leader() == 3u);
  BOOST_TEST(world.host(0).status().view.value == 0u);
  world.check_safe_and_live();
}

// Only those who left have the last slot.
BOOST_AUTO_TEST_CASE(every_member_is_exchanged_at_once) {
  for (const std::string_view engine : {"pbft", "raft"}) {
    ReconfigCluster world(changing(engine));
    const std::uint32_t n = world.options().replicas;
    const Reconfigure reconfigure = world.prepare({.add = {n, n + 1, n + 2, n + 3}, .remove = {0, 1, 2, n - 1}});
    world.network().filter(
        [n](ReplicaId from, ReplicaId to, const Message&) { return (from.value < n) == (to.value < n); });
    world.ask_group(reconfigure);
    world.run_for(500);
    BOOST_TEST(world.host(0).is_up());
    world.check_safe_and_live();
    BOOST_TEST(world.soon([&] { return !world.host(0).is_up() && !world.host(1).is_up() && !world.host(2).is_up(); }));
  }
}

BOOST_AUTO_TEST_CASE(at_most_f_members_move_under_their_ids) {
  ReconfigCluster world(changing("pbft"));
  PlannedChange plan = world.work_on({.stops_before = sim::ChangePhase::approval}).plan();
  plan.next.replicas.at(ReplicaId(1)).host = "elsewhere";
  BOOST_TEST(world.ask_group(Approve{plan}) == GroupResult{});
  plan.next.replicas.at(ReplicaId(2)).host = "far-away";
  BOOST_TEST(world.ask_group(Approve{plan})->reason == GroupReason::cannot_start);
}

// The liar gives its end vote to member 1 only, whose announcement is lost. The other two still reach a quorum.
BOOST_AUTO_TEST_CASE(members_that_lack_an_end_vote_ask_for_the_chain) {
  ReconfigCluster world(changing("pbft", 0));
  const Reconfigure reconfigure = world.prepare({});
  bool are_answers_lost = true;
  world.network().filter([&](ReplicaId, ReplicaId to, const Message& m) {
    const bool is_answer = chain_body<ChainResponse>(m) != nullptr;
    if (!is_answer && chain_body<EndVote>(m) == nullptr) return true;
    return is_answer ? !are_answers_lost && to.value != 0 : to.value == 1;
  });
  world.ask_group(reconfigure);
  world.run_for(500);
  BOOST_TEST(world.host(1).reconfigurator().chain().reconfigurations().size() == 1u);
  BOOST_TEST(world.host(2).reconfigurator().chain().reconfigurations().empty());
  are_answers_lost = false;
  BOOST_TEST(world.soon([&] { return world.group_changes().has_begun(); }));
  world.check_safe_and_live();
}

BOOST_AUTO_TEST_CASE(a_conviction_outlives_its_configuration_but_an_old_key_adds_no_evidence) {
  ReconfigCluster world(changing("pbft", 3));
  const auto contradict = [&] {
    const SequenceNumber n = world.host(1).replica().executed().next();
    for (const std::string_view batch : {"one", "another"}) {
      const Statement s{
          StatementKind::commit, world.group().history().group(), {SignerRole::replica, 3}, ViewNumber(0), n,
          hash(batch, {})};
      world.network().inject(ReplicaId(3), ReplicaId(1),
                             std::make_shared<pbft::Commit>(SignedStatement{s, world.group().crypto().sign(s)}));
    }
    world.run_for(50);
  };
  contradict();
  BOOST_REQUIRE(world.host(1).status().suspects.size() == 1u);
  BOOST_REQUIRE(world.changes({}));
  const std::size_t proofs = world.host(1).convictions().size();
  contradict();
  BOOST_TEST(world.host(1).rejected(RejectReason::wrong_cluster) >= 2u);
  world.host(1).crash();
  world.host(1).restart();
  BOOST_TEST(world.host(1).status().suspects.size() == 1u);
  BOOST_TEST(proofs > 0);
  BOOST_TEST(world.host(1).convictions().size() == proofs);
  world.check_safe_and_live();
}

BOOST_AUTO_TEST_CASE(the_primarys_disk_dies_at_any_moment_of_a_change_of_keys) {
  for (const std::string_view engine : {"pbft", "raft"}) {
    for (std::uint64_t after_ms = 0; after_ms <= 150; after_ms += 10) {
      BOOST_TEST_INFO_SCOPE("after " << after_ms << " ms");
      ReconfigCluster world(changing(engine));
      const std::uint32_t primary = world.leader();
      world.group_changes().start({.replaces_lost = false});
      world.run_for(after_ms);
      fault::inject(world, fault::WipeDisk{ReplicaId(primary)});
      BOOST_TEST(world.host(primary).condition().is_lost);
      BOOST_TEST(world.soon([&] { return world.group_changes().are_done(); }));
      world.check_safe_and_live();
      BOOST_TEST(world.changes({}));
      world.host((primary + 1) % 3).crash();  // now the replacement is needed
      world.check_safe_and_live();
    }
  }
}

BOOST_AUTO_TEST_CASE(two_changes_overlap_while_a_link_is_cut) {
  for (std::uint64_t after_ms = 0; after_ms <= 120; after_ms += 20) {
    BOOST_TEST_INFO_SCOPE("after " << after_ms << " ms");
    ReconfigCluster world(changing("pbft"));
    world.network().filter(
        [](ReplicaId from, ReplicaId to, const Message&) { return from.value * to.value != 2; });  // 1 and 2
    world.group_changes().start({.first = 1});
    world.run_for(after_ms);
    world.group_changes().start({.by = sim::kSecondOperator, .first = 2});
    world.run_for(8000);
    world.network().heal();
    BOOST_TEST(world.soon([&] { return world.group_changes().are_done() && world.group_changes().has_begun(); }));
    BOOST_TEST(world.configurations() > 1u);
    world.check_safe_and_live();
  }
}

BOOST_AUTO_TEST_CASE(a_protocol_version_begins_only_when_the_programs_know_it) {
  ReconfigCluster world(changing("pbft"));
  for (std::uint32_t host = 0; host < 4; ++host) {
    if (host == 2) BOOST_TEST(!world.changes({.protocol_version = kLatestProtocolVersion + 1}));
    world.host(host).crash();
    world.host(host).condition().latest_protocol_version = kLatestProtocolVersion + 1;
    world.host(host).restart();
    world.check_safe_and_live();
    BOOST_TEST(world.group().history().latest().configuration.protocol_version == kLatestProtocolVersion);
  }
  BOOST_TEST(world.changes({.protocol_version = kLatestProtocolVersion + 1}));
  world.host(3).crash();
  world.host(3).condition().latest_protocol_version = kLatestProtocolVersion;
  BOOST_TEST(!world.host(3).try_restart());
  world.check_safe_and_live();
}

// All members send slots as fast as the newcomer takes them, so it never has a reason to poll one.
BOOST_AUTO_TEST_CASE(a_newcomer_that_is_far_behind_takes_the_state_and_not_every_slot) {
  sim::ClusterOptions options = testing::changing("pbft");
  options.max_lag = 16;
  testing::ReconfigCluster world(options);
  for (int i = 0; i < 150; ++i) {
    world.reserve(1);
    world.settles();
  }
  std::size_t slots_sent = 0;
  world.network().filter([&](ReplicaId, ReplicaId, const Message& m) {
    if (const auto* answer = chain_body<CatchUpResponse>(m); answer && answer->slots)
      slots_sent += answer->slots->size();
    return true;
  });
  BOOST_REQUIRE(world.changes({.add = {4}}));
  BOOST_TEST(slots_sent < 75u);
  world.check_safe_and_live();
}

// Each absence stands for the time that a large state takes to load.
BOOST_AUTO_TEST_CASE(a_newcomer_does_not_fetch_one_state_after_the_other) {
  sim::ClusterOptions options = testing::changing("pbft");
  options.max_lag = 16;
  testing::ReconfigCluster world(options);
  world.prepare({.add = {4}});
  testing::InstallCounter installs;
  Replica& newcomer = world.host(4).replica();
  newcomer.add_observer(installs);
  for (int absence = 0; absence < 6; ++absence) {
    testing::keep_from(world, 4);
    for (int i = 0; i < 12; ++i) world.pass_checkpoint();
    world.network().heal();
    world.network().filter([](ReplicaId, ReplicaId, const Message& m) {  // so that it chooses before slots arrive
      const auto* const answer = chain_body<CatchUpResponse>(m);
      return answer == nullptr || !answer->slots;
    });
    world.run_for(700);
    world.network().heal();
    BOOST_REQUIRE(world.soon([&] { return newcomer.executed() == world.host(0).replica().executed(); }));
  }
  BOOST_TEST(installs.count >= 1, installs.count << " installations");
  BOOST_TEST(installs.count <= 3, installs.count << " installations");
  world.check_safe_and_live();
}

BOOST_AUTO_TEST_SUITE_END()

}  // namespace breakwater::hazards::reconfiguration_test
