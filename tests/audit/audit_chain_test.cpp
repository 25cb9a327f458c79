// The audit of a group that changed: each slot and each signature counts only in its own configuration.
#include <boost/test/unit_test.hpp>

#include "audit/store_report.hpp"
#include "tests/support/assertions.hpp"
#include "tests/support/chain_rig.hpp"

namespace breakwater::audit::audit_chain_test {
namespace {

using namespace testing;

const char* const kEngines[] = {"pbft", "raft"};

// Everything that keeps a report from being a clean "safe".
std::string objections(const Report& report) {
  std::string all = report.violated() ? "violated; " : "";
  for (const Uncertainty& uncertainty : report.uncertainties) all += describe(uncertainty) + "; ";
  for (const Damage& damage : report.damage) all += damage.what + "; ";
  return all;
}

BatchPtr signed_batch(const Keys& keys, ClientId client, std::uint64_t number, const Bytes& command, const Seed& seed,
                      const ClientKey& key = {}) {
  Request request = make_request(client, RequestNumber(number), encode_commands({command}, 0, key), {});
  request.signature = SigningKey::from_seed(seed).sign(request_statement(keys.cluster, request).encode());
  return AuditRig::batch(2, {std::make_shared<Request>(request)});
}

// The place of replica 3 is vacant in the next configuration, and its store is no longer among the present ones.
void change_without_3(ChangingGroup& group, const std::string& engine) {
  Reconfiguration reconfiguration = group.reconfiguration_to(engine);
  reconfiguration.next.replicas[ReplicaId(3)].key = {};
  reconfiguration.next.replicas[ReplicaId(3)].transport_key = {};
  for (auto& [id, vote] : reconfiguration.votes) vote = member_key(1, id).sign(reconfiguration.statement(id).encode());
  group.up.erase(3);
  group.present.erase(3);
  group.enter_next(reconfiguration);
}

Report audit_with(const ChangingGroup& group, const FormerStore& former) {
  std::map<ReplicaId, AuditedStore> stores;
  for (const auto& [id, replica_store] : group.present) stores[ReplicaId(id)] = &replica_store->store;
  return run_audit(group.group(group.first), stores, [](auto, auto) {}, {former});
}

BOOST_AUTO_TEST_SUITE(audit_across_reconfigurations)

BOOST_AUTO_TEST_CASE(any_two_engines_replay_as_one_history_from_the_first_roster) {
  for (const char* before : kEngines) {
    for (const char* after : kEngines) {
      ChangingGroup group(before);
      group.decide(group.sale(kWriter, 11));
      group.decide();
      group.change_to(after);
      group.decide(group.sale(kOtherWriter, 12));
      group.decide_up_to(9);
      const Report report = group.run_audit();
      BOOST_TEST(objections(report) == "", before << " to " << after << ": " << objections(report));
      BOOST_TEST(report.from.value == 1);
      BOOST_TEST(report.to.value == 9);
      BOOST_TEST(report.sales_are_known);
      BOOST_TEST(report.chain->latest().configuration.number == 2u);
      BOOST_TEST(read_store(group.group(group.first), group[1].store).problems.empty());
    }
  }
}

BOOST_AUTO_TEST_CASE(a_reconfiguration_with_another_state_than_the_slots_lead_to_is_a_violation) {
  for (const std::string engine : kEngines) {
    ChangingGroup group(engine);
    group.decide(group.sale(kWriter, 11));
    group[0].application.apply({group.last, {}, group.sale(kOtherWriter, 12), false});
    group.change_to("pbft");
    const Report report = group.run_audit();
    BOOST_TEST(report.violated());
    BOOST_TEST(report.states_differ_at == SequenceNumber(2));
    BOOST_TEST(report.checkpoints_in_conflict.size() == (engine == "pbft" ? 1u : 0u));
  }
}

BOOST_AUTO_TEST_CASE(a_void_slot_decides_nothing) {
  for (const char* before : kEngines) {
    for (const char* after : kEngines) {
      ChangingGroup group(before);
      group.decide_up_to(3);
      group.up.erase(3);
      group.change_to(after);
      group.execute(3, group.first.latest(), SequenceNumber(4), group.sale(kOtherWriter, 12));
      group.decide(group.sale(kWriter, 11));
      const Report report = group.run_audit();
      BOOST_TEST(objections(report) == "", before << " to " << after << ": " << objections(report));
      BOOST_REQUIRE(report.lagging_stores.size() == 1u);
      BOOST_TEST(report.lagging_stores[0].end.value == 3u);
    }
  }
}

BOOST_AUTO_TEST_CASE(old_keys_certify_nothing_in_the_next_configuration) {
  ChangingGroup group("pbft");
  group.change_to("pbft");
  group.decide(group.sale(kWriter, 11));
  ChainEntry with_old_keys = group.chain.latest();
  with_old_keys.configuration.number = 1;
  group[3].put(Table::archive, sequence_key(group.last),
               archived_in(with_old_keys, group.last, group.sale(kOtherWriter, 12)));
  const Report report = group.run_audit();
  BOOST_TEST(report.verdict == Verdict::indeterminate);
  BOOST_TEST(names(report.invalid_in) == "3 ");
}

BOOST_AUTO_TEST_CASE(a_store_cannot_extend_the_chain_by_its_own_word) {
  ChangingGroup group("pbft");
  Reconfiguration forged = group.reconfiguration_to("raft");
  forged.votes[2] = forged.votes[1];
  ChangingGroup::write(group[3], reconfiguration_record(forged));
  group.decide(group.sale(kWriter, 11));
  const Report report = group.run_audit();
  BOOST_TEST(report.chain->reconfigurations().empty());
  BOOST_TEST(report.verdict == Verdict::indeterminate);
  BOOST_REQUIRE(report.damage.size() == 1u);
  BOOST_TEST(report.damage[0].replica.value == 3u);
  BOOST_TEST(read_store(group.group(group.first), group[3].store).problems.size() == 1u);
}

BOOST_AUTO_TEST_CASE(evidence_of_an_ended_configuration_accuses_no_present_member) {
  ChangingGroup group("pbft");
  group.change_to("pbft");
  group.decide();
  for (const std::uint32_t id : {1u, 2u}) group[0].keep_evidence(contradiction_in(group.first.latest(), id));
  group[0].keep_evidence(contradiction_in(group.chain.latest(), 3));
  const Report report = group.run_audit();
  BOOST_TEST(objections(report) == "");
  BOOST_TEST(names(report.accused) == "3 ");
  BOOST_TEST(names(report.accused_before) == "1 2 ");
}

BOOST_AUTO_TEST_CASE(a_conviction_that_a_weak_quorum_holds_counts_in_later_configurations) {
  ChangingGroup group("pbft");
  group.change_to("pbft");
  group.decide();
  group[0].keep_evidence(contradiction_in(group.chain.latest(), 3));
  for (const std::uint32_t holder : {0u, 2u}) {
    BOOST_TEST(objections(group.run_audit()) == "");
    group[holder].keep_evidence(contradiction_in(group.first.latest(), 1));
  }
  BOOST_TEST(group.run_audit().verdict == Verdict::indeterminate);
  BOOST_TEST(names(group.run_audit().liars) == "1 3 ");
}

BOOST_AUTO_TEST_CASE(too_many_liars_are_counted_in_each_configuration) {
  for (const char* after : kEngines) {
    ChangingGroup group("pbft");
    group.decide_up_to(3);
    group.change_to(after);
    group[0].keep_evidence(contradiction_in(group.first.latest(), 1));
    BOOST_TEST(group.run_audit().verdict == Verdict::safe);
    BOOST_TEST(group.run_audit().from.value == 1);
    group[0].keep_evidence(contradiction_in(group.first.latest(), 2));
    BOOST_TEST(group.run_audit().verdict == Verdict::indeterminate);
    group.decide();
    const Report report = group.run_audit();
    BOOST_TEST(report.verdict == Verdict::safe);
    BOOST_TEST(report.from.value == 4);
    BOOST_TEST(report.accused.empty());
    BOOST_REQUIRE(report.fault_bound_exceeded.size() == 1u);
    BOOST_TEST(report.fault_bound_exceeded[0].configuration == 1);
    BOOST_TEST(report.fault_bound_exceeded[0].to.value == 3);
  }
}

// Only the lost store of replica 3 shows that the suite was sold twice.
BOOST_AUTO_TEST_CASE(the_verdict_begins_after_what_a_lost_store_could_contradict) {
  for (const char* engine : kEngines) {
    for (const bool is_replaced : {false, true}) {
      ChangingGroup group(engine);
      const Store& lost = group[3].store;
      group.up.erase(3);
      group.decide(group.sale(kWriter, 11));
      group.execute(3, group.first.latest(), group.last, group.sale(kOtherWriter, 12), {0, 1, 3});
      if (is_replaced) {
        group.change_to(engine);
        group.replace(3);
      } else {
        change_without_3(group, engine);
      }
      for (const std::uint64_t last : {2, 5}) {
        group.decide_up_to(last);
        const Report report = group.run_audit();
        BOOST_TEST(report.verdict == Verdict::safe);
        BOOST_TEST(report.from.value == 3);
        BOOST_TEST(report.to.value == last);
        BOOST_REQUIRE(report.coverage_gaps.size() == 1u);
        const CoverageGap& gap = report.coverage_gaps[0];
        BOOST_TEST(gap.replica.value == 3);
        BOOST_TEST(gap.to.value == 2);
        BOOST_TEST(gap.why == CoverageGap::Why::missing);
      }
      BOOST_TEST(audit_with(group, {ReplicaId(3), &lost}).violated());
    }
  }
}

BOOST_AUTO_TEST_CASE(only_a_whole_store_vouches_for_a_member_that_left) {
  const struct {
    std::vector<std::uint64_t> erased;
    bool has_problems;
    std::uint64_t from;
    std::optional<CoverageGap::Why> why;
  } cases[] = {{{}, false, 1, {}},
               {{}, true, 7, CoverageGap::Why::damaged},
               {{3}, false, 7, CoverageGap::Why::damaged},
               {{6}, false, 7, CoverageGap::Why::ends_early},
               {{1, 2, 3, 4, 5, 6}, false, 7, CoverageGap::Why::ends_early},
               {{1}, false, 5, {}}};
  for (const char* engine : kEngines) {
    for (const auto& [erased, has_problems, from, why] : cases) {
      ChangingGroup group(engine);
      group.decide_up_to(6);
      ReplicaStore& left = group[3];
      change_without_3(group, engine);
      group.decide();
      for (const std::uint64_t n : erased)
        ChangingGroup::write(left, {Table::archive, sequence_key(SequenceNumber(n)), std::nullopt});
      const Report report = audit_with(group, {ReplicaId(3), &left.store, has_problems});
      BOOST_TEST(objections(report) == "");
      BOOST_TEST(report.from.value == from);
      BOOST_TEST(why == (report.coverage_gaps.empty() ? std::nullopt : std::optional(report.coverage_gaps[0].why)));
    }
  }
}

BOOST_AUTO_TEST_CASE(a_conflict_is_blamed_on_the_members_of_its_configuration) {
  ChangingGroup group("raft");
  group.change_to("pbft");
  group.execute(2, group.chain.latest(), SequenceNumber(2), group.sale(kWriter, 11), {0, 1, 2});
  group.execute(3, group.chain.latest(), SequenceNumber(2), group.sale(kOtherWriter, 12), {0, 1, 3});
  const Report report = group.run_audit();
  BOOST_TEST(report.violated());
  BOOST_TEST(names(report.accused) == "0 1 ");
  BOOST_TEST(report.accountability == Accountability::complete);
}

BOOST_AUTO_TEST_CASE(one_replay_joins_a_dead_member_and_a_newcomer) {
  for (const char* engine : kEngines) {
    ChangingGroup group(engine);
    group.decide(group.sale(kWriter, 11));
    group.up.erase(3);
    group.decide_up_to(6);
    group.change_to(engine);
    group.replace(2);
    BOOST_TEST(objections(group.run_audit()) == "");
    group.decide_up_to(9);
    const Report report = group.run_audit();
    BOOST_TEST(objections(report) == "");
    BOOST_TEST(report.from.value == 7);
    BOOST_TEST(report.to.value == 9);
    BOOST_TEST(report.sales_are_known);
    BOOST_REQUIRE(report.coverage_gaps.size() == 2u);
    BOOST_TEST(report.coverage_gaps[0].why == CoverageGap::Why::missing);
    BOOST_TEST(report.coverage_gaps[1].why == CoverageGap::Why::ends_early);
    for (const std::uint32_t id : {0u, 1u})
      ChangingGroup::write(group[id], {Table::archive, sequence_key(SequenceNumber(1)), std::nullopt});
    BOOST_TEST(group.run_audit().verdict == Verdict::indeterminate);
  }
}

BOOST_AUTO_TEST_CASE(one_replay_does_not_vouch_for_slots_that_a_member_has_dropped) {
  ChangingGroup group("pbft");
  group.change_to("pbft");
  group.decide_up_to(6);
  for (const std::uint64_t n : {1, 2, 3})
    ChangingGroup::write(group[3], {Table::archive, sequence_key(SequenceNumber(n)), std::nullopt});
  const Report report = group.run_audit();
  BOOST_TEST(report.verdict == Verdict::safe);
  BOOST_TEST(report.from.value == 5);
}

BOOST_AUTO_TEST_CASE(a_raft_learner_gets_the_last_slot_with_a_state_and_keeps_its_older_slots) {
  ChangingGroup group("raft");
  group.up.erase(3);
  group.decide();
  group.change_to("raft");
  group.decide_up_to(8);
  group.install_state(3, 1);
  group.decide();
  BOOST_TEST(objections(group.run_audit()) == "");
}

BOOST_AUTO_TEST_CASE(a_vacant_member_is_not_missed) {
  ChangingGroup group("pbft");
  change_without_3(group, "pbft");
  group.decide();
  BOOST_TEST(objections(group.run_audit()) == "");
}

// Replica 3 sells the suite to another booking, misses the end, goes on, and at last takes over the group's state.
BOOST_AUTO_TEST_CASE(raft_logs_that_differed_stay_violated_but_only_before_the_reconfiguration) {
  for (const char* after : kEngines) {
    ChangingGroup group("raft");
    group.up.erase(3);
    group.decide(group.sale(kWriter, 11));
    group.change_to(after);
    const ChainEntry& old = group.first.latest();
    for (const std::uint64_t n : {2, 3, 4}) group.execute(3, old, SequenceNumber(n), group.sale(kOtherWriter, 10 + n));
    const Bytes abandoned = archived_in(old, SequenceNumber(5), group.sale(kOtherWriter, 15));
    group[3].put(Table::transcripts, superseded_slot_key(SequenceNumber(5), abandoned), abandoned);
    group.decide_up_to(4);
    group.install_state(3, 1);
    group.decide_up_to(9);
    const Report report = group.run_audit();
    BOOST_TEST(objections(report) == "violated; ");
    BOOST_REQUIRE(report.conflicts.size() == 1u);
    BOOST_TEST(report.conflicts[0].sequence.value == 2u);
    BOOST_REQUIRE(sales(report.double_sold) == "V/C-1: 11 12;");
    BOOST_TEST(report.double_sold[0].sequence.value == 2u);
  }
}

BOOST_AUTO_TEST_CASE(a_request_is_checked_under_the_key_that_it_names) {
  const Seed new_seed = seed_of(9, 0);
  const PublicKey new_key = SigningKey::from_seed(new_seed).public_key();
  const Bytes rotation = encode(GroupCommand(Approve{RotateClient{"desk", KeyVersion(0), {new_key, {new_key.bytes}}}}));
  const Bytes command = booking::encode(reserve_of_class(12));
  for (const bool is_forged : {false, true}) {
    ChangingGroup group("pbft");
    group.decide(group.sale(kWriter, 11));
    group.decide(signed_batch(group.keys, kOperator, 2, rotation, seed_of(2, kOperator.value)));
    group.decide(
        signed_batch(group.keys, kWriter, 12, command, is_forged ? seed_of(9, 1) : new_seed, {KeyVersion(1), new_key}));
    group.decide(signed_batch(group.keys, kWriter, 13, command, seed_of(9, 2),  // it does not execute
                              {KeyVersion(1), SigningKey::from_seed(seed_of(9, 2)).public_key()}));
    const Report report = group.run_audit();
    BOOST_TEST(report.signatures.requests_forged == (is_forged ? 1u : 0u));
    if (is_forged) BOOST_TEST(report.uncertainties.at(0).kind == Uncertainty::Kind::forged_request);
    else BOOST_TEST(objections(report) == "");
    BOOST_TEST(report.signatures.requests_checked == 5u);
  }
}

// In configuration 2, replica 3 votes on another host. Its first store only learns these slots.
BOOST_AUTO_TEST_CASE(a_store_vouches_only_for_the_configurations_in_which_it_voted) {
  for (const char* engine : kEngines) {
    for (const bool was_away : {false, true}) {
      ChangingGroup group(engine);
      group.change_to(engine);
      if (was_away)
        ChangingGroup::write(group[3], membership_record({group.chain.latest().name, false, SequenceNumber(1)}));
      group.decide_up_to(3);
      const Report meanwhile = group.run_audit();
      BOOST_TEST(objections(meanwhile) == "");
      BOOST_TEST(meanwhile.to.value == (was_away ? 1u : 3u));
      group.change_to(engine);
      group.decide();
      const Report report = group.run_audit();
      BOOST_TEST(objections(report) == "");
      BOOST_TEST(report.from.value == (was_away ? 4u : 1u));
      BOOST_TEST(report.coverage_gaps.size() == (was_away ? 1u : 0u));
    }
  }
}

BOOST_AUTO_TEST_CASE(a_non_member_of_a_raft_configuration_only_makes_the_verdict_indeterminate) {
  for (const bool has_other_slots : {false, true}) {
    ChangingGroup group("raft"), invented("raft");
    group.decide(group.sale(kWriter, 11));
    group.change_to("pbft");
    group.decide();
    if (has_other_slots) invented.decide(invented.sale(kOtherWriter, 12));
    else invented[3].keep_root(2, Digest{{9}});
    const Report report = audit_with(group, {ReplicaId(4), &invented[3].store});
    BOOST_TEST(report.verdict == Verdict::indeterminate);
    BOOST_TEST(objections(report).contains(invented[3].store.where()));
    BOOST_TEST(audit_with(group, {ReplicaId(3), &invented[3].store}).violated());
  }
}

// All slots are equal. Replica 3 gives up its state between two checkpoints, or after it has missed the end.
BOOST_AUTO_TEST_CASE(a_wrong_raft_state_is_remembered_after_it_was_replaced) {
  const struct {
    bool is_wrong;
    std::uint64_t slot, from;
    Verdict verdict;
  } cases[] = {{false, 2, 1, Verdict::safe}, {true, 2, 1, Verdict::violated}, {true, 4, 4, Verdict::safe}};
  for (const auto& [is_wrong, slot, from, verdict] : cases) {
    ChangingGroup group("raft");
    group.decide(group.sale(kWriter, 11));
    const AbandonedState state{group.first.group(), SequenceNumber(slot),
                               is_wrong ? Digest{{9}} : group[3].application.root()};
    group.up.erase(3);
    group.decide();
    group.change_to("raft");
    ChangingGroup::write(group[3], abandon_state(group[3].store, state, SequenceNumber(1)).value());
    group.install_state(3, 1);
    group.decide_up_to(6);
    const Report report = group.run_audit();
    BOOST_TEST(report.verdict == verdict, objections(report));
    if (!report.violated()) BOOST_TEST(report.from.value == from);
  }
}

// The first store has dropped slot 1, so it cannot replay the rotation.
BOOST_AUTO_TEST_CASE(a_request_under_a_later_key_is_checked_without_a_replay) {
  const PublicKey new_key = SigningKey::from_seed(seed_of(9, 0)).public_key();
  const Bytes rotation = encode(GroupCommand(Approve{RotateClient{"desk", KeyVersion(0), {new_key, {new_key.bytes}}}}));
  ChangingGroup group("pbft");
  group.decide(signed_batch(group.keys, kOperator, 2, rotation, seed_of(2, kOperator.value)));
  group.decide(signed_batch(group.keys, kWriter, 12, booking::encode(reserve_of_class(12)), seed_of(9, 1),
                            {KeyVersion(1), new_key}));
  ChangingGroup::write(group[0], {Table::archive, sequence_key(SequenceNumber(1)), std::nullopt});
  const Report report = group.run_audit();
  BOOST_TEST(report.verdict == Verdict::indeterminate);  // its client may have vouched for it
  BOOST_TEST(report.signatures.requests_forged == 1u);
}

BOOST_AUTO_TEST_SUITE_END()

}  // namespace
}  // namespace breakwater::audit::audit_chain_test
