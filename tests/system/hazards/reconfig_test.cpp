// What could go wrong where one configuration ends and the next begins.
#include "crypto/batch.hpp"
#include "faults/sim/cluster/rosters.hpp"
#include "faults/sim/plan/plan_changes.hpp"
#include "raft/messages.hpp"
#include "replica/reconfig/membership/past_memberships.hpp"
#include "tests/support/reconfig_cluster.hpp"

namespace breakwater::hazards::reconfiguration_test {

using sim::Engines;
using testing::changing;
using testing::ReconfigCluster;

BOOST_AUTO_TEST_SUITE(reconfiguration)

BOOST_AUTO_TEST_CASE(a_member_that_alone_got_the_last_slot_stays_and_serves_it) {
  ReconfigCluster world(changing(Engines::pbft, 0));
  sim::apply_reconfiguration_schedule(world, {.byzantine_id = 0,
                                              .gets_commits = 0b0010,
                                              .gets_byzantine_vote = 0b1110,
                                              .vote_delivered_from = 0b1110,
                                              .crash = {}});
  BOOST_REQUIRE(world.soon([&] { return world.replica(1).group().end().has_value(); }));
  world.run_for(300);
  BOOST_TEST(world.configurations() == 1u);
  BOOST_TEST(!world.replica(2).group().end());
  world.crash(0);
  world.heal();
  BOOST_TEST(world.soon([&] { return world.configurations() == 2 && world.has_begun(); }));
  world.check_safe_and_live();
}

BOOST_AUTO_TEST_CASE(a_genuine_certificate_fits_no_other_successor) {
  ReconfigCluster world(changing(Engines::pbft, 3));
  const Reconfigure reconfigure = world.prepare({});
  world.isolate(2);
  world.ask_group(reconfigure);
  BOOST_REQUIRE(world.soon([&] { return world.configurations() == 2; }));
  const Reconfiguration genuine = world.history().reconfigurations().at(0);
  std::vector<Reconfiguration> forged(4, genuine);
  forged[0].next.first = ReplicaId(3);
  forged[1].slot = genuine.slot.next();
  forged[2].root = hash("another state", {});
  forged[3].votes.clear();
  const auto believes = [&](const Reconfiguration& reconfiguration) {
    world.inject(ReplicaId(3), ReplicaId(2),
                 std::make_shared<ChainMessage>(ReplicaId(3), ChainResponse{{reconfiguration}}));
    world.run_for(10);
    return !world.reconfigurator(2).chain().reconfigurations().empty();
  };
  for (const Reconfiguration& reconfiguration : forged) BOOST_TEST(!believes(reconfiguration));
  BOOST_TEST(believes(genuine));
  world.check_safe_and_live();
}

// Four become seven. Member 2 never saw the last slot, member 3 lies, and then member 1 falls to a thief.
BOOST_AUTO_TEST_CASE(liars_and_a_late_member_cannot_revive_a_configuration) {
  ReconfigCluster world(changing(Engines::pbft, 3));
  const Reconfigure reconfigure = world.prepare({.add = {4, 5, 6}});
  world.isolate(2);
  world.ask_group(reconfigure);
  world.run_for(500);
  const Configuration& first = world.history().entries().front().configuration;
  for (const std::uint32_t id : {0u, 1u}) {
    BOOST_TEST(std::ranges::count(world.key_ring(id).signing_keys(), first.member(ReplicaId(id))->key) == 0);
  }
  BOOST_TEST(world.chain_of(9).reconfigurations().empty());
  world.apply({.kind = sim::FaultKind::leak_keys});
  world.run_for(10);
  BOOST_TEST(world.chain_of(9).reconfigurations().empty());
  BOOST_TEST(world.rejected(2, RejectReason::bad_certificate) == 1u);
  world.check_safe_and_live();
}

// Each member dies at each of its next transactions and sends, and starts again at once.
BOOST_AUTO_TEST_CASE(nothing_above_the_last_slot_survives_a_crash) {
  for (std::uint32_t trial = 0; trial < 24; ++trial) {
    BOOST_TEST_INFO_SCOPE("trial " << trial);
    ReconfigCluster world(changing(Engines::pbft));
    const Reconfigure reconfigure = world.prepare({});
    std::size_t ordered = 0, sale = 0;
    world.decide_in_reverse([&] { ordered = world.submit_to_group(0, reconfigure); }, [&] { sale = world.reserve(1); });
    const std::uint32_t victim = trial % 2, step = trial / 4;
    if (trial / 2 % 2 == 0) world.crash_at_commit(victim, step);
    else world.crash_before_send(victim, step);
    BOOST_TEST(world.soon([&] { return !world.is_up(victim) || world.all_answered(); }));
    world.end_faults();
    BOOST_REQUIRE(world.soon([&] { return world.all_answered() && world.has_begun(); }));
    BOOST_TEST((world.history().latest().base == world.submission(ordered).sequence));
    BOOST_TEST((world.submission(sale).sequence > world.submission(ordered).sequence));
    world.check_safe_and_live();
  }
}

BOOST_AUTO_TEST_CASE(a_request_signed_before_a_reconfiguration_executes_and_convicts_nobody) {
  ReconfigCluster world(changing(Engines::pbft));
  const RequestPtr request = world.make_signed_request(1, 1, booking::Reserve{{{"V"}, std::nullopt, "A"}, "77"});
  BOOST_REQUIRE(world.changes({.first = 2}));
  world.send_to_members(request);
  world.run_for(200);
  for (std::uint32_t id = 0; id < 4; ++id) {
    BOOST_TEST(world.replica(id).last_position(ClientId(1), kSharedSession) == 1u);
    BOOST_TEST(world.convictions(id).empty());
    BOOST_TEST(world.status(id).view.value == 0u);
  }
  world.check_safe_and_live();
}

BOOST_AUTO_TEST_CASE(all_are_ready_or_named_as_absent) {
  ReconfigCluster world(changing(Engines::pbft));
  const sim::Operator& active_operator = world.change({.add = {4, 5, 6}});
  world.run_for(10);
  world.crash(5);
  world.crash(6);
  world.run_for(1000);
  const std::set<ReplicaId> gone{ReplicaId(5), ReplicaId(6)};
  BOOST_TEST((world.ask_group(active_operator.reconfigure(), sim::kSecondOperator) ==
              GroupResult{GroupReason::not_ready, 0, gone}));
  PlannedChange three_absent = active_operator.plan();
  three_absent.absent = {ReplicaId(4), ReplicaId(5), ReplicaId(6)};
  BOOST_TEST((world.ask_group(Approve{three_absent}, sim::kSecondOperator)->reason == GroupReason::cannot_start));
  BOOST_TEST(world.soon([&] { return active_operator.has_succeeded(); }));
  BOOST_TEST((active_operator.plan().absent == gone));
  world.check_safe_and_live();
}

// The leader gives one follower another sale. That breaks Raft's promise, so the oracles are not asked.
BOOST_AUTO_TEST_CASE(a_raft_member_with_another_state_takes_the_right_one_into_pbft) {
  ReconfigCluster world(changing(Engines::raft));
  const std::uint32_t leader = world.leader(), odd = (leader + 1) % 3;
  const RequestPtr other = world.make_signed_request(2, 1, booking::Reserve{{{"V"}, std::nullopt, "A"}, "77"});
  world.filter([&](ReplicaId from, ReplicaId to, const Message& m) {
    const auto* const append = dynamic_cast<const raft::AppendEntries*>(&m);
    if (append == nullptr || append->entries.empty() || to.value != odd) return true;
    const auto falsified = std::make_shared<raft::AppendEntries>(*append);
    falsified->entries.back().batch = make_batch(falsified->entries.back().batch->time, {other});
    world.inject(from, to, falsified);
    return false;
  });
  world.reserve(1);
  world.run_for(300);
  world.heal();
  BOOST_REQUIRE(world.replica(odd).state_digest() != world.replica(leader).state_digest());

  const sim::Operator& active_operator = world.change({.add = {3}, .engine = "pbft"});
  world.run_for(1000);
  const GroupResult refusal{GroupReason::not_ready, 0, {ReplicaId(odd)}};
  BOOST_TEST((world.ask_group(active_operator.reconfigure(), sim::kSecondOperator) == refusal));
  BOOST_REQUIRE(world.soon([&] { return active_operator.has_succeeded() && world.has_begun(); }));
  BOOST_TEST((world.replica(odd).state_digest() == world.replica(leader).state_digest()));
  world.crash(3);  // now it is needed
  world.reserve(1);
  BOOST_TEST(world.settles());

  // Its store tells an audit that it voted in the Raft configuration, and which state it gave up there.
  const Chain& chain = world.history();
  const Store store = Store::open(world.disk(odd), {chain.group(), ReplicaId(odd)}).value();
  const MembershipRecord without_a_past{chain.latest().name, false, SequenceNumber(0)};
  BOOST_TEST((voted_in(store, without_a_past, chain).value() == std::set{chain.group()}));
  const std::vector<AbandonedState> given_up = abandoned_states(store).value();
  BOOST_REQUIRE(!given_up.empty());
  BOOST_TEST(
      (given_up.back().chain_entry == chain.group() && given_up.back().root != chain.reconfigurations().front().root));
}

// Anyone who kept the signatures could carry out that plan later. Its keys must still exist then.
BOOST_AUTO_TEST_CASE(a_key_that_has_signed_readiness_outlives_its_plan) {
  ReconfigCluster world(changing(Engines::pbft));
  const Reconfigure reconfigure = world.prepare({});
  const PublicKeys planned = world.replica(1).group().plan()->next.member(ReplicaId(1))->keys();
  BOOST_TEST((world.ask_group(Approve{DropPlan{reconfigure.plan}}) == GroupResult{}));
  for (int round = 0; round < 2; ++round) {
    world.run_for(31'000);
    for (int i = 0; i < 20; ++i)
      world.ask(0, 1, {.with_next_keys = true, .challenge = Digest{SigningKey::random_seed().bytes}});
  }
  const std::vector<SecretKeys> spares = world.key_ring(1).spares();
  BOOST_TEST(spares.size() == 9u);
  BOOST_TEST(std::ranges::count(spares, planned, &SecretKeys::public_keys) == 1);
}

BOOST_AUTO_TEST_CASE(the_group_refuses_a_key_that_is_not_valid) {
  ReconfigCluster world(changing(Engines::pbft));
  const PublicKeys valid = SecretKeys::random().public_keys();
  for (const PublicKeys& keys : {PublicKeys{{{3}}, valid.transport_key}, PublicKeys{valid.key, {{3}}}}) {
    BOOST_TEST(
        (world.ask_group(Approve{AddClient{"night", ClientRole::writer, keys}})->reason == GroupReason::malformed));
    const RotateClient rotate{sim::client_name(ClientId(5)), KeyVersion(0), keys};
    BOOST_TEST((world.ask_group(Approve{rotate})->reason == GroupReason::malformed));
  }
  ChainEntry older = world.history().latest();  // its slots must execute as they once did
  older.configuration.rules = kOldestRules;
  GroupState state(world.roster());
  state.enter(older);
  const GroupCommand add = Approve{AddClient{"night", ClientRole::writer, {{{3}}, valid.transport_key}}};
  BOOST_TEST((state.apply(encode(add), {ClientId(0), ClientRole::operator_role, {}}, SequenceNumber(1), true).reason ==
              GroupReason::none));
}

BOOST_AUTO_TEST_CASE(one_operator_cannot_add_another) {
  sim::ClusterOptions options = changing(Engines::pbft);
  options.operators_needed = 2;
  ReconfigCluster world(options);
  const Approve add{AddClient{"accomplice", ClientRole::operator_role, SecretKeys::random().public_keys()}};
  const std::size_t before = world.replica(0).group().clients().size();
  for (int again = 0; again < 2; ++again)
    BOOST_TEST((world.ask_group(add) == GroupResult{GroupReason::approvals_missing, 1}));
  BOOST_TEST((world.ask_group(add, 1)->reason == GroupReason::not_permitted));
  BOOST_TEST(world.replica(0).group().clients().size() == before);
  BOOST_TEST((world.ask_group(add, sim::kSecondOperator) == GroupResult{}));
  world.check_safe_and_live();
  BOOST_TEST(world.replica(0).group().clients().size() == before + 1);
}

BOOST_AUTO_TEST_CASE(a_request_just_behind_its_keys_rotation_runs_once_under_the_new_key) {
  ReconfigCluster world(changing(Engines::pbft));
  const Approve rotation{
      RotateClient{sim::client_name(ClientId(5)), KeyVersion(0), SecretKeys::random().public_keys()}};
  world.give_next_key(5);
  std::size_t sale = 0;
  world.decide_in_reverse([&] { world.submit_to_group(0, rotation); }, [&] { sale = world.reserve(5); });
  BOOST_REQUIRE(world.settles());
  BOOST_TEST(world.submission(sale).result->accepted);
  BOOST_TEST(world.submission(sale).number.value == 1u);
  BOOST_TEST(key_version_of(world.submission(sale).request->body).value == 1u);
  BOOST_TEST(world.convictions(1).empty());
  world.check_safe_and_live();
}

// The simulated client must not take the key of a second rotation that nobody has approved.
BOOST_AUTO_TEST_CASE(a_refused_client_takes_no_key_that_was_only_proposed) {
  ReconfigCluster world(changing(Engines::pbft));
  const Approve rotation{
      RotateClient{sim::client_name(ClientId(5)), KeyVersion(0), SecretKeys::random().public_keys()}};
  BOOST_TEST((world.ask_group(rotation) == GroupResult{}));
  const std::size_t sale = world.reserve(5);
  world.use_key(5, KeyVersion(1));
  world.give_next_key(5);
  BOOST_REQUIRE(world.settles());
  BOOST_TEST(key_version_of(world.submission(sale).request->body).value == 1u);
}

// Two backups get a badly signed request from its desk, and the primary proposes it to them. If they prepared it, the
// next view would need the third backup to take a body whose signature it cannot accept.
BOOST_AUTO_TEST_CASE(a_badly_signed_request_at_two_backups_does_not_stop_the_next_view) {
  ReconfigCluster world(changing(Engines::pbft, 0));
  Request badly_signed = *world.make_signed_request(5, 1, booking::Reserve{{{"V"}, std::nullopt, "A"}, "900"});
  badly_signed.signature.bytes[0] ^= 1;
  const auto request = std::make_shared<const Request>(badly_signed);
  const BatchPtr batch = make_batch(AgreedTime(sim::Cluster::kEpochUs + world.now_ms() * 1000), {request});
  const Statement proposal{StatementKind::pre_prepare,         world.history().group(),
                           {SignerRole::replica, 0},           ViewNumber(0),
                           world.replica(1).executed().next(), batch->digest};
  bool was_prepared = false;
  world.filter([&](ReplicaId, ReplicaId, const Message& m) {
    was_prepared |= dynamic_cast<const pbft::Prepare*>(&m) != nullptr && world.status(1).view == ViewNumber(0);
    return true;
  });
  for (const ReplicaId backup : {ReplicaId(1), ReplicaId(2)}) {
    world.send_request(request, backup);
    world.inject(ReplicaId(0), backup,
                 std::make_shared<pbft::PrePrepare>(SignedStatement{proposal, world.crypto().sign(proposal)}, batch),
                 20);
  }
  world.run_for(100);
  BOOST_TEST(!was_prepared);
  BOOST_TEST((world.status(1).suspects.size() == 1u && world.status(2).suspects.size() == 1u));
  world.crash(0);
  world.check_safe_and_live();
}

BOOST_AUTO_TEST_CASE(a_high_term_does_not_outlast_its_configuration) {
  ReconfigCluster world(changing(Engines::raft));
  for (int terms = 0; terms < 4; ++terms) {
    const std::uint32_t leader = world.leader();
    world.crash(leader);
    world.reserve(1);
    BOOST_REQUIRE(world.settles());
    world.restart(leader);
  }
  BOOST_REQUIRE(world.changes({.add = {3}, .engine = "pbft", .first = 3}));
  const std::size_t sale = world.reserve(1);
  BOOST_REQUIRE(world.settles());
  BOOST_TEST(!world.submission(sale).broadcast);
  BOOST_TEST(world.leader() == 3u);
  BOOST_TEST(world.status(0).view.value == 0u);
  world.check_safe_and_live();
}

// Only those who left have the last slot.
BOOST_AUTO_TEST_CASE(every_member_is_exchanged_at_once) {
  for (const Engines engine : {Engines::pbft, Engines::raft}) {
    ReconfigCluster world(changing(engine));
    const std::uint32_t n = world.replicas();
    const Reconfigure reconfigure = world.prepare({.add = {n, n + 1, n + 2, n + 3}, .remove = {0, 1, 2, n - 1}});
    world.filter([n](ReplicaId from, ReplicaId to, const Message&) { return (from.value < n) == (to.value < n); });
    world.ask_group(reconfigure);
    world.run_for(500);
    BOOST_TEST(world.is_up(0));
    world.check_safe_and_live();
    BOOST_TEST(world.soon([&] { return !world.is_up(0) && !world.is_up(1) && !world.is_up(2); }));
  }
}

BOOST_AUTO_TEST_CASE(at_most_f_members_move_under_their_ids) {
  ReconfigCluster world(changing(Engines::pbft));
  PlannedChange plan = world.work_on({.stops_before = sim::Change::Step::approval}).plan();
  plan.next.replicas.at(ReplicaId(1)).host = "elsewhere";
  BOOST_TEST((world.ask_group(Approve{plan}) == GroupResult{}));
  plan.next.replicas.at(ReplicaId(2)).host = "far-away";
  BOOST_TEST((world.ask_group(Approve{plan})->reason == GroupReason::cannot_start));
}

// The liar gives its end vote to member 1 only, whose announcement is lost. The other two still reach a quorum.
BOOST_AUTO_TEST_CASE(members_that_lack_an_end_vote_ask_for_the_chain) {
  ReconfigCluster world(changing(Engines::pbft, 0));
  const Reconfigure reconfigure = world.prepare({});
  bool are_answers_lost = true;
  world.filter([&](ReplicaId, ReplicaId to, const Message& m) {
    const bool is_answer = chain_body<ChainResponse>(m) != nullptr;
    if (!is_answer && chain_body<EndVote>(m) == nullptr) return true;
    return is_answer ? !are_answers_lost && to.value != 0 : to.value == 1;
  });
  world.ask_group(reconfigure);
  world.run_for(500);
  BOOST_TEST(world.reconfigurator(1).chain().reconfigurations().size() == 1u);
  BOOST_TEST(world.reconfigurator(2).chain().reconfigurations().empty());
  are_answers_lost = false;
  BOOST_TEST(world.soon([&] { return world.has_begun(); }));
  world.check_safe_and_live();
}

BOOST_AUTO_TEST_CASE(a_conviction_outlives_its_configuration_but_an_old_key_adds_no_evidence) {
  ReconfigCluster world(changing(Engines::pbft, 3));
  const auto contradict = [&] {
    const SequenceNumber n = world.replica(1).executed().next();
    for (const std::string_view batch : {"one", "another"}) {
      const Statement s{StatementKind::commit, world.history().group(), {SignerRole::replica, 3}, ViewNumber(0), n,
                        hash(batch, {})};
      world.inject(ReplicaId(3), ReplicaId(1),
                   std::make_shared<pbft::Commit>(SignedStatement{s, world.crypto().sign(s)}));
    }
    world.run_for(50);
  };
  contradict();
  BOOST_REQUIRE(world.status(1).suspects.size() == 1u);
  BOOST_REQUIRE(world.changes({}));
  const std::size_t proofs = world.convictions(1).size();
  contradict();
  BOOST_TEST(world.rejected(1, RejectReason::wrong_cluster) >= 2u);
  world.crash(1);
  world.restart(1);
  BOOST_TEST(world.status(1).suspects.size() == 1u);
  BOOST_TEST((proofs > 0 && world.convictions(1).size() == proofs));
  world.check_safe_and_live();
}

BOOST_AUTO_TEST_CASE(the_primarys_disk_dies_at_any_moment_of_a_change_of_keys) {
  for (const Engines engine : {Engines::pbft, Engines::raft}) {
    for (std::uint64_t after_ms = 0; after_ms <= 150; after_ms += 10) {
      BOOST_TEST_INFO_SCOPE("after " << after_ms << " ms");
      ReconfigCluster world(changing(engine));
      const std::uint32_t primary = world.leader();
      world.change({.replaces_lost = false});
      world.run_for(after_ms);
      world.wipe(primary);
      BOOST_TEST(world.is_lost(primary));
      BOOST_TEST(world.soon([&] { return world.are_operators_done(); }));
      world.check_safe_and_live();
      BOOST_TEST(world.changes({}));
      world.crash((primary + 1) % 3);  // now the replacement is needed
      world.check_safe_and_live();
    }
  }
}

BOOST_AUTO_TEST_CASE(two_changes_overlap_while_a_link_is_cut) {
  for (std::uint64_t after_ms = 0; after_ms <= 120; after_ms += 20) {
    BOOST_TEST_INFO_SCOPE("after " << after_ms << " ms");
    ReconfigCluster world(changing(Engines::pbft));
    world.filter([](ReplicaId from, ReplicaId to, const Message&) { return from.value * to.value != 2; });  // 1 and 2
    world.change({.first = 1});
    world.run_for(after_ms);
    world.change({.by = sim::kSecondOperator, .first = 2});
    world.run_for(8000);
    world.heal();
    BOOST_TEST(world.soon([&] { return world.are_operators_done() && world.has_begun(); }));
    BOOST_TEST(world.configurations() > 1u);
    world.check_safe_and_live();
  }
}

BOOST_AUTO_TEST_CASE(new_rules_begin_only_when_the_programs_know_them) {
  ReconfigCluster world(changing(Engines::pbft));
  for (std::uint32_t host = 0; host < 4; ++host) {
    if (host == 2) BOOST_TEST(!world.changes({.rules = kLatestRules + 1}));
    world.crash(host);
    world.install_program(host, kLatestRules + 1);
    world.restart(host);
    world.check_safe_and_live();
    BOOST_TEST(world.history().latest().configuration.rules == kLatestRules);
  }
  BOOST_TEST(world.changes({.rules = kLatestRules + 1}));
  world.crash(3);
  world.install_program(3, kLatestRules);
  BOOST_TEST(!world.try_restart(3));
  world.check_safe_and_live();
}

// All members send slots as fast as the newcomer takes them, so it never has a reason to poll one.
BOOST_AUTO_TEST_CASE(a_newcomer_that_is_far_behind_takes_the_state_and_not_every_slot) {
  sim::ClusterOptions options = testing::changing(sim::Engines::pbft);
  options.max_lag = 16;
  testing::ReconfigCluster world(options);
  for (int i = 0; i < 150; ++i) {
    world.reserve(1);
    world.settles();
  }
  std::size_t slots_sent = 0;
  world.filter([&](ReplicaId, ReplicaId, const Message& m) {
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
  sim::ClusterOptions options = testing::changing(sim::Engines::pbft);
  options.max_lag = 16;
  testing::ReconfigCluster world(options);
  world.prepare({.add = {4}});
  int installs = 0;
  Replica& newcomer = world.replica(4);
  newcomer.on_install = [&, observe = newcomer.on_install](SequenceNumber n) {
    ++installs;
    observe(n);
  };
  for (int absence = 0; absence < 6; ++absence) {
    world.isolate(4);
    for (int i = 0; i < 12; ++i) world.pass_checkpoint();
    world.heal();
    world.filter([](ReplicaId, ReplicaId, const Message& m) {  // so that it chooses before slots arrive
      const auto* const answer = chain_body<CatchUpResponse>(m);
      return answer == nullptr || !answer->slots;
    });
    world.run_for(700);
    world.heal();
    BOOST_REQUIRE(world.soon([&] { return newcomer.executed() == world.replica(0).executed(); }));
  }
  BOOST_TEST((installs >= 1 && installs <= 3), installs << " installations");
  world.check_safe_and_live();
}

BOOST_AUTO_TEST_SUITE_END()

}  // namespace breakwater::hazards::reconfiguration_test
