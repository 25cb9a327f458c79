// Stores that were put aside, and states that were replaced. Their proofs count, and their faults are reported.
#include <boost/test/unit_test.hpp>

#include "replica/superseded_history.hpp"
#include "tests/support/assertions.hpp"
#include "tests/support/audit_rig.hpp"

namespace breakwater::audit::audit_former_test {
namespace {

using namespace testing;

Report run_audit(const AuditRig& present, const std::vector<FormerStore>& former) {
  return present.audit_all(present.audited_stores(), [](auto, auto) {}, former);
}

FormerStore put_aside(const AuditRig& before, std::uint32_t id) {
  return {ReplicaId(id), &before.replica_stores[id]->store};
}

void expire(ReplicaStore& replica_store, std::uint64_t last) {
  for (std::uint64_t n = 1; n <= last; ++n) {
    const Record expired{Table::archive, sequence_key(SequenceNumber(n)), std::nullopt};
    BOOST_REQUIRE(replica_store.store.commit({&expired, 1}).has_value());
  }
}

BOOST_AUTO_TEST_SUITE(audit_of_former_stores)

// All stores were put aside, and the group was created again. Only two of the former stores show the conflict.
BOOST_AUTO_TEST_CASE(two_former_stores_contradict_each_other) {
  AuditRig before;
  before[2].decide(2, before.reservation(kWriter, 11), {0, 1, 2});
  before[3].decide(2, before.reservation(kOtherWriter, 12), {0, 1, 3});
  const AuditRig present;
  BOOST_TEST(run_audit(present, {}).verdict == Verdict::safe);
  const Report report = run_audit(present, {put_aside(before, 2), put_aside(before, 3)});
  BOOST_TEST(report.violated());
  BOOST_REQUIRE(report.conflicts.size() == 1u);
  BOOST_TEST(names(report.conflicts[0].replicas.at(before.reservation(kWriter, 11)->digest)) == "2 ");
  BOOST_TEST(sales(report.double_sold) == "V/C-1: 11 12;");
  BOOST_TEST(names(report.accused) == "0 1 ");
  BOOST_TEST(report.accountability == Accountability::complete);
}

BOOST_AUTO_TEST_CASE(a_former_store_contradicts_its_own_replica) {
  AuditRig before, present;
  before[2].decide(2, before.reservation(kWriter, 11), {0, 1, 2});
  present.decide(2, present.reservation(kOtherWriter, 12));
  BOOST_TEST(run_audit(present, {put_aside(before, 2)}).violated());
}

// A store may have been put aside because it is damaged or ends early. The group's current stores are intact.
BOOST_AUTO_TEST_CASE(damage_in_a_former_store_leaves_the_verdict_safe) {
  AuditRig before, present;
  present.decide(2, nullptr);
  before[2].put(Table::archive, sequence_key(SequenceNumber(2)), to_bytes("no slot"));
  const Report report = run_audit(present, {put_aside(before, 2), put_aside(before, 3)});
  BOOST_TEST(report.verdict == Verdict::safe);
  BOOST_TEST(report.damage.empty());
  BOOST_TEST(report.former_damage.size() == 1u);
  BOOST_TEST(report.lagging_stores.empty());
  BOOST_TEST(report.from == SequenceNumber(1));
  BOOST_TEST(report.to == SequenceNumber(2));
}

// The store may hold anything, and a user with the right permissions could read it.
BOOST_AUTO_TEST_CASE(an_unreadable_former_store_makes_the_verdict_indeterminate) {
  const AuditRig present;
  const Report report = present.audit_all(present.audited_stores(), [](auto, auto) {}, {}, {"run as root"});
  BOOST_TEST(report.verdict == Verdict::indeterminate);
  BOOST_TEST(describe_each(report.uncertainties) == std::vector<std::string>{"run as root"});
}

// Replicas signed for slots that none of their present stores has.
BOOST_AUTO_TEST_CASE(lost_decisions_make_the_verdict_indeterminate) {
  AuditRig before;
  const AuditRig present;
  before[2].decide(2, before.reservation(kWriter, 11), {0, 1, 2});
  const Report report = run_audit(present, {put_aside(before, 2)});
  BOOST_TEST(report.verdict == Verdict::indeterminate);
  BOOST_TEST(report.uncertainties.size() == 3u);
}

// If the audit believed that state, it could not know how far the other stores should reach.
BOOST_AUTO_TEST_CASE(a_state_from_nowhere_is_a_finding_of_its_store) {
  AuditRig cluster;
  cluster.decide(2, nullptr);
  const Record installed_checkpoints = installed_checkpoints_record({SequenceNumber(UINT64_MAX)});
  BOOST_REQUIRE(cluster[1].store.commit({&installed_checkpoints, 1}).has_value());
  const Report report = cluster.run_audit();
  BOOST_TEST(report.slots == 2u);
  BOOST_TEST(report.lagging_stores.empty());
  BOOST_REQUIRE(report.damage.size() == 1u);
  BOOST_TEST(report.damage[0].replica == ReplicaId(1));
}

// Replica 3 installed a state at checkpoint 2, executed slots on it, and installed another state later.
BOOST_AUTO_TEST_CASE(a_state_that_was_installed_and_replaced_is_compared_too) {
  for (const bool was_invented : {false, true}) {
    AuditRig cluster;
    cluster.decide(2, nullptr);
    const Digest root = was_invented ? Digest{{9}} : cluster[0].application.root();
    for (std::uint64_t n = 3; n <= 5; ++n) cluster.decide(n, nullptr);
    const Record installed = installed_states_record({{SequenceNumber(2), root}});
    BOOST_REQUIRE(cluster[3].store.commit({&installed, 1}).has_value());
    BOOST_TEST(cluster.run_audit().verdict == (was_invented ? Verdict::indeterminate : Verdict::safe));
  }
}

BOOST_AUTO_TEST_CASE(without_a_state_the_slots_after_a_gap_are_not_safe) {
  AuditRig cluster;
  for (const std::uint64_t n : {2, 7}) cluster.decide(n, nullptr);
  for (std::uint32_t id = 0; id < kReplicas; ++id) {
    const Record installed_checkpoints = installed_checkpoints_record({SequenceNumber(6)});
    BOOST_REQUIRE(cluster[id].store.commit({&installed_checkpoints, 1}).has_value());
    cluster[id].put(Table::meta, to_bytes("checkpoint"), Writer().u64(6).take());
  }
  const Report report = cluster.run_audit();
  BOOST_TEST(report.verdict == Verdict::indeterminate);
  BOOST_TEST(report.from == SequenceNumber(7));
  BOOST_TEST(!report.sales_are_known);
}

BOOST_AUTO_TEST_CASE(an_empty_store_that_ends_at_the_highest_number_is_not_complete) {
  AuditRig cluster;
  expire(cluster[3], 1);
  cluster[3].put(Table::roots, sequence_key(SequenceNumber(UINT64_MAX)), Bytes(32, 1));
  BOOST_TEST(cluster.run_audit().verdict != Verdict::safe);
}

// No store begins with slot 1, so nothing is replayed. The other stores' roots may be those of liars.
BOOST_AUTO_TEST_CASE(the_verdict_begins_after_the_last_state_that_no_replay_confirms) {
  AuditRig cluster;
  for (std::uint64_t n = 2; n <= 7; ++n) cluster.decide(n, nullptr);
  for (std::uint32_t id = 0; id < kReplicas; ++id) expire(cluster[id], 1);
  const auto installs = [&](std::uint32_t id, std::uint64_t n) {
    const Record installed = installed_states_record({{SequenceNumber(n), Digest{{9}}}});
    BOOST_REQUIRE(cluster[id].store.commit({&installed, 1}).has_value());
    return cluster.run_audit();
  };
  BOOST_TEST(installs(2, 9).from.value == 3u);  // no slot ran on it
  BOOST_TEST(installs(2, 3).from.value == 4u);
  BOOST_TEST(installs(3, 5).from.value == 6u);
  BOOST_TEST(installs(3, UINT64_MAX).from.value == 4u);

  // Replica 3 had executed slot 6 already when it went back to the state of slot 5.
  const Bytes slot = **cluster[3].store.get(Table::archive, sequence_key(SequenceNumber(6)));
  cluster[3].put(Table::transcripts, superseded_slot_key(SequenceNumber(6), slot), slot);
  BOOST_TEST(installs(3, 5).from.value == 7u);
}

// The other stores confirm the state that replica 3 installed, but not the one on which it had executed slots before.
BOOST_AUTO_TEST_CASE(the_verdict_begins_after_slots_that_ran_on_an_unknown_state) {
  for (const std::uint64_t last : {5, 7}) {
    AuditRig cluster;
    for (std::uint64_t n = 2; n <= 7; ++n) cluster.decide(n, nullptr);
    expire(cluster[3], 1);
    const Bytes slot = **cluster[3].store.get(Table::archive, sequence_key(SequenceNumber(last)));
    cluster[3].put(Table::transcripts, superseded_slot_key(SequenceNumber(last), slot), slot);
    const Report report = cluster.run_audit();
    BOOST_TEST(report.verdict == (last == 5 ? Verdict::safe : Verdict::indeterminate));
    if (last != 7) BOOST_TEST(report.from.value == 6u);
  }
}

// A liar can erase its roots, so that no checkpoint is in all stores.
BOOST_AUTO_TEST_CASE(roots_are_compared_between_any_two_stores) {
  AuditRig cluster;
  cluster.decide(2, nullptr);
  cluster[2].put(Table::roots, sequence_key(SequenceNumber(40)), Bytes(Digest::kSize, 2));
  cluster[3].put(Table::roots, sequence_key(SequenceNumber(40)), Bytes(Digest::kSize, 3));
  const Report report = cluster.run_audit();
  BOOST_TEST(report.verdict == Verdict::indeterminate);
  BOOST_TEST(report.states_differ_at == SequenceNumber(40));
}

// Slot 2 was decided twice, and has expired everywhere except at replica 3. That replica has no roots any more.
BOOST_AUTO_TEST_CASE(a_replay_is_compared_with_the_roots_of_other_stores) {
  AuditRig cluster;
  for (std::uint32_t id = 0; id < kReplicas; ++id)
    cluster[id].decide(2, cluster.reservation(kWriter, id == 3 ? 11 : 12));
  for (std::uint64_t n = 3; n <= 5; ++n) cluster.decide(n, nullptr);
  for (std::uint32_t id = 0; id < 3; ++id) expire(cluster[id], 2);
  cluster[3].forget_roots();
  const Report report = cluster.run_audit();
  BOOST_TEST(report.verdict == Verdict::indeterminate);
  BOOST_TEST(report.states_differ_at == SequenceNumber(2));
}

BOOST_AUTO_TEST_CASE(the_roots_of_a_former_store_are_compared_too) {
  AuditRig before, present;
  for (AuditRig* cluster : {&before, &present}) cluster->decide(2, nullptr);
  before[3].keep_root(2, Digest{{9}});
  BOOST_TEST(run_audit(present, {put_aside(before, 3)}).verdict == Verdict::safe);  // its own slots refute that root
  expire(before[3], 2);
  BOOST_TEST(run_audit(present, {put_aside(before, 3)}).verdict == Verdict::indeterminate);

  // The present key of replica 3 is convicted. That says nothing about its earlier store.
  present[0].keep_evidence(contradiction_of(present.keys, 3));
  const Report report = run_audit(present, {put_aside(before, 3)});
  BOOST_TEST(names(report.accused) == "3 ");
  BOOST_TEST(report.verdict == Verdict::indeterminate);
}

// The installation erases the root that differs, after the audit has read that store's slots.
BOOST_AUTO_TEST_CASE(a_state_transfer_during_the_audit_makes_the_verdict_indeterminate) {
  AuditRig cluster;
  for (std::uint64_t n = 2; n <= 4; ++n) cluster.decide(n, nullptr);
  cluster[0].keep_root(2, Digest{{9}});
  const auto install = [&](ReplicaId reading, auto) {
    if (reading != ReplicaId(3)) return;
    const Record installed = installed_states_record({{SequenceNumber(4), cluster[1].application.root()}});
    cluster[0].forget_roots();
    BOOST_REQUIRE(cluster[0].store.commit({&installed, 1}).has_value());
  };
  BOOST_TEST(cluster.audit_all(cluster.audited_stores(), install, {}).verdict == Verdict::indeterminate);
}

// Slot 3 may have been decided twice. Only the next checkpoint shows whether later slots ran on one state.
BOOST_AUTO_TEST_CASE(a_verdict_begins_after_a_checkpoint) {
  AuditRig cluster;
  for (std::uint64_t n = 2; n <= 4; ++n) cluster.decide(n, nullptr);
  expire(cluster[3], 3);
  BOOST_TEST(cluster.run_audit().verdict == Verdict::indeterminate);
  cluster.decide(5, nullptr);
  const Report report = cluster.run_audit();
  BOOST_TEST(report.verdict == Verdict::safe);
  BOOST_TEST(report.from == SequenceNumber(5));
}

// Replica 3 once went back to an earlier state. Its archive has expired since, but the abandoned slot is still there.
BOOST_AUTO_TEST_CASE(an_abandoned_slot_does_not_extend_the_verdict) {
  AuditRig cluster;
  for (std::uint64_t n = 2; n <= 7; ++n) cluster.decide(n, nullptr);
  const Bytes slot = **cluster[3].store.get(Table::archive, sequence_key(SequenceNumber(2)));
  cluster[3].put(Table::transcripts, superseded_slot_key(SequenceNumber(2), slot), slot);
  expire(cluster[3], 4);
  BOOST_TEST(cluster.run_audit().from.value == 5u);
}

BOOST_AUTO_TEST_SUITE_END()

}  // namespace
}  // namespace breakwater::audit::audit_former_test
