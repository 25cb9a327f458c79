// The audit over stores built by hand, with real signatures: what convicts, what violates, and what does neither.
#include <boost/test/data/test_case.hpp>
#include <boost/test/unit_test.hpp>

#include "replica/superseded_history.hpp"
#include "tests/support/assertions.hpp"
#include "tests/support/audit_rig.hpp"

namespace breakwater::audit::audit_test {
namespace {

using namespace testing;

BOOST_AUTO_TEST_SUITE(audit_of_stores)

BOOST_AUTO_TEST_CASE(a_clean_group_is_safe) {
  AuditRig cluster;
  const auto& keys = cluster.keys;
  cluster.decide(2, cluster.batch(2, {keys.request(kWriter, 1, booking::Hold{{{"V"}, "C-1", std::nullopt}, "1", 10}),
                                      keys.request(kOtherWriter, 1, reserve_of_class(2))}));
  cluster.decide(3, nullptr);
  // The hold expired, the reservation was cancelled, and a request decided twice counts once. So both suites are free.
  cluster.decide(4, cluster.batch(12, {keys.request(kWriter, 2, reserve_of_class(3)),
                                       keys.request(kOtherWriter, 2, booking::Cancel{"2"}),
                                       keys.request(kOtherWriter, 1, reserve_of_class(2)),
                                       keys.request(kOtherWriter, 3, reserve_of_class(4))}));
  const Report report = cluster.run_audit();
  BOOST_TEST(report.verdict == Verdict::safe);
  BOOST_TEST(report.uncertainties.empty());
  BOOST_TEST(report.slots == 4u);
  BOOST_TEST(report.from.value == 1u);
  BOOST_TEST(report.sales_are_known);
  BOOST_TEST(report.signatures.certificates_checked == 16u);
  BOOST_TEST(report.signatures.certificates_invalid == 0u);
  BOOST_TEST(report.signatures.requests_checked == 7u);  // each batch once, though four stores have it
  BOOST_TEST(report.signatures.requests_forged == 0u);
  BOOST_TEST(report.conflicts.empty());
  BOOST_TEST(report.accountability == Accountability::no_conflict);
  BOOST_TEST(sales(report.double_sold) == "");
  BOOST_TEST(report.evidence.empty());
  BOOST_TEST(report.signatures.evidence_rejected == 0u);
  BOOST_TEST(report.damage.empty());
  BOOST_TEST(!report.states_differ_at);
  BOOST_TEST(report.common_checkpoint == SequenceNumber(4));
}

BOOST_AUTO_TEST_CASE(stores_may_lag_or_be_empty) {
  AuditRig cluster;
  cluster[0].decide(2, nullptr);
  cluster[0].decide(3, nullptr);
  cluster[0].decide(4, nullptr);
  cluster[1].decide(2, nullptr);
  for (const std::uint32_t id : {1u, 2u, 3u}) cluster[id].vote_on(4);
  const Report report = cluster.run_audit();
  BOOST_TEST(report.verdict == Verdict::safe);
  BOOST_TEST(report.slots == 4u);
  BOOST_TEST(!report.common_checkpoint.has_value());  // two have none yet
}

// A replica writes down each vote before it sends it.
BOOST_AUTO_TEST_CASE(a_store_that_ends_before_its_replicas_votes_is_an_old_copy) {
  AuditRig cluster;
  for (const std::uint32_t id : {0u, 2u, 3u}) cluster[id].decide(2, nullptr, {0, 1, 2});
  const Report report = cluster.run_audit();
  BOOST_TEST(report.verdict == Verdict::safe);  // stores are copied one after the other while the group goes on
  BOOST_TEST(report.slots == 2u);               // the verdict omits slot 2
  BOOST_TEST(report.to == SequenceNumber(1));
  BOOST_REQUIRE(report.lagging_stores.size() == 1u);
  BOOST_TEST(report.lagging_stores[0].replica == ReplicaId(1));
  BOOST_TEST(report.lagging_stores[0].is_old_copy());
  BOOST_TEST(report.damage.empty());
  // The store has the vote but not the decision. With more than f liars, the replica may have decided another batch.
  cluster[1].vote_on(2);
  BOOST_TEST(cluster.run_audit().to == SequenceNumber(1));
  BOOST_TEST(cluster.run_audit().verdict == Verdict::safe);
}

// One store has the first slot but adopted a state later. Its sales say nothing about the other stores' slots.
BOOST_AUTO_TEST_CASE(sales_are_known_when_all_slots_are) {
  AuditRig cluster;
  for (std::uint64_t n = 2; n <= 6; ++n) cluster.decide(n, nullptr);
  BOOST_TEST(cluster.run_audit().sales_are_known);
  const auto forget = [&](std::uint32_t id, std::uint64_t first, std::uint64_t last) {
    for (std::uint64_t n = first; n <= last; ++n) {
      const Record erased{Table::archive, sequence_key(SequenceNumber(n)), std::nullopt};
      BOOST_REQUIRE(cluster[id].store.commit({&erased, 1}).has_value());
    }
  };
  for (const std::uint32_t id : {0u, 1u, 2u}) forget(id, 1, 3);
  forget(3, 3, 4);
  BOOST_TEST(!cluster.run_audit().sales_are_known);
}

// A liar's store has the first slot and the last one among those that it gave up, and nothing between.
BOOST_AUTO_TEST_CASE(slots_that_lie_apart_make_no_sales_known) {
  AuditRig cluster;
  for (std::uint64_t n = 2; n <= 6; ++n) cluster.decide(n, nullptr);
  for (const std::uint64_t n : {1u, 6u}) {
    const SequenceNumber slot(n);
    const Bytes record = cluster[0].store.get(Table::archive, sequence_key(slot)).value().value();
    const Record past{Table::transcripts, superseded_slot_key(slot, record), record};
    BOOST_REQUIRE(cluster[0].store.commit({&past, 1}).has_value());
  }
  for (std::uint32_t id = 0; id < 4; ++id) {
    for (std::uint64_t n = 1; n <= (id == 0 ? 6u : 3u); ++n) {
      const Record erased{Table::archive, sequence_key(SequenceNumber(n)), std::nullopt};
      BOOST_REQUIRE(cluster[id].store.commit({&erased, 1}).has_value());
    }
  }
  BOOST_TEST(!cluster.run_audit().sales_are_known);
}

// With more than f liars, a stopped replica may have decided another history, and this may be an older copy of its
// store.
BOOST_AUTO_TEST_CASE(nothing_is_said_of_slots_that_a_store_does_not_reach) {
  AuditRig cluster;
  for (const std::uint32_t id : {0u, 2u, 3u}) cluster[id].decide(2, nullptr, {0, 2, 3});
  const Report report = cluster.run_audit();
  BOOST_TEST(report.verdict == Verdict::safe);
  BOOST_TEST(report.slots == 2u);
  BOOST_TEST(report.to == SequenceNumber(1));
  BOOST_REQUIRE(report.lagging_stores.size() == 1u);
  BOOST_TEST(!report.lagging_stores[0].is_old_copy());
}

// Replicas may run during an audit. Slots that reach a store after it was read are not compared.
BOOST_AUTO_TEST_CASE(nothing_is_said_of_slots_that_came_while_stores_were_read) {
  AuditRig cluster;
  bool has_grown = false;
  const Report report = cluster.audit_all(cluster.audited_stores(), [&](ReplicaId store, auto) {
    if (store == ReplicaId(1) && !std::exchange(has_grown, true)) cluster.decide(2, nullptr);
  });
  BOOST_TEST(report.verdict == Verdict::safe);
  BOOST_TEST(report.slots == 2u);
  BOOST_TEST(report.to == SequenceNumber(1));
}

// The missing replica may be the one to which the liars gave another history.
BOOST_AUTO_TEST_CASE(without_the_store_of_a_member_nobody_can_tell) {
  AuditRig cluster;
  cluster.decide(2, cluster.reservation(kWriter, 11));
  for (const std::uint32_t id : {0u, 1u, 2u, 3u}) {
    AuditRig::AuditedStores stores = cluster.audited_stores();
    stores.erase(ReplicaId(id));
    Report report = cluster.audit_all(stores);
    BOOST_TEST(report.verdict == Verdict::indeterminate);
    BOOST_TEST(names(report.missing) == std::to_string(id) + " ");
    BOOST_TEST(report.uncertainties.size() == 1u);
    stores[ReplicaId(id)] = {nullptr, {"its file is cut off"}};
    report = cluster.audit_all(stores);
    BOOST_TEST(report.verdict == Verdict::indeterminate);
    BOOST_TEST(report.missing.empty());
    BOOST_REQUIRE(report.damage.size() == 1u);
    BOOST_TEST(report.damage[0].what == "its file is cut off");
    BOOST_TEST(report.slots == 2u);  // the other stores are still read
    // A proven liar's store proves nothing, so the audit does not need it.
    cluster[(id + 1) % kReplicas].keep_evidence(contradiction_of(cluster.keys, id));
    BOOST_TEST(cluster.audit_all(stores).verdict == Verdict::safe);
    cluster[(id + 1) % kReplicas].forget_evidence(contradiction_of(cluster.keys, id));
  }
  BOOST_TEST(cluster.audit_all({}).verdict == Verdict::indeterminate);
}

// More than f liars: the suite was sold twice, each time with a valid certificate.
BOOST_AUTO_TEST_CASE(two_decisions_of_one_slot_convict_those_who_signed_both) {
  AuditRig cluster;
  cluster[2].decide(2, cluster.reservation(kWriter, 11), {0, 1, 2});
  cluster[3].decide(2, cluster.reservation(kOtherWriter, 12), {0, 1, 3});
  const Report report = cluster.run_audit({2, 3});
  BOOST_TEST(report.violated());
  BOOST_REQUIRE(report.conflicts.size() == 1u);
  const Conflict& conflict = report.conflicts[0];
  BOOST_TEST(conflict.sequence == SequenceNumber(2));
  BOOST_REQUIRE(conflict.replicas.size() == 2u);
  BOOST_TEST(names(conflict.replicas.at(cluster.reservation(kWriter, 11)->digest)) == "2 ");
  BOOST_TEST(names(conflict.replicas.at(cluster.reservation(kOtherWriter, 12)->digest)) == "3 ");
  BOOST_TEST(sales(report.double_sold) == "V/C-1: 11 12;");
  BOOST_TEST(names(report.accused) == "0 1 ");
  BOOST_TEST(names(conflict.guilty) == "0 1 ");
  BOOST_TEST(report.accountability == Accountability::complete);
  BOOST_REQUIRE(report.evidence.size() == 2u);
  for (const EvidenceSummary& evidence : report.evidence) {
    BOOST_TEST(evidence.kind == "conflicting_commits");
    BOOST_TEST(evidence.sequence() == SequenceNumber(2));
  }
  BOOST_TEST(report.signatures.certificates_invalid == 0u);
}

BOOST_AUTO_TEST_CASE(one_decision_in_two_views_is_no_conflict) {
  AuditRig cluster;
  cluster[2].decide(2, cluster.reservation(kWriter, 11), {0, 1, 2}, 0);
  cluster[3].decide(2, cluster.reservation(kWriter, 11), {0, 1, 3}, 1);
  const Report report = cluster.run_audit({2, 3});
  BOOST_TEST(!report.violated());
  BOOST_TEST(report.conflicts.empty());
}

// No checkpoint follows slot 3, so the conflict alone must count as a violation.
BOOST_AUTO_TEST_CASE(a_batch_against_a_null_request_is_a_conflict_without_a_sale) {
  AuditRig cluster;
  cluster.decide(2, nullptr);
  cluster[2].decide(3, cluster.reservation(kWriter, 11), {0, 1, 2});
  cluster[3].decide(3, nullptr, {0, 1, 3});
  const Report report = cluster.run_audit({2, 3});
  BOOST_TEST(report.violated());
  BOOST_TEST(report.conflicts.size() == 1u);
  BOOST_TEST(sales(report.double_sold) == "");
  BOOST_TEST(!report.states_differ_at);
  BOOST_TEST(names(report.accused) == "0 1 ");
}

// A replica that stopped before the second half of the lie has no sale to compare.
BOOST_AUTO_TEST_CASE(histories_are_compared_at_the_length_that_both_have) {
  AuditRig cluster;
  cluster[2].decide(2, cluster.reservation(kWriter, 11), {0, 1, 2});
  cluster[3].decide(2, nullptr, {0, 1, 3});
  cluster[3].decide(3, cluster.reservation(kOtherWriter, 12), {0, 1, 3});
  BOOST_TEST(sales(cluster.run_audit({2, 3}).double_sold) == "");
  cluster[2].decide(3, nullptr, {0, 1, 2});
  BOOST_TEST(sales(cluster.run_audit({2, 3}).double_sold) == "V/C-1: 11 12;");
}

struct BadCertificate {
  const char* what;
  void (*spoil)(const Keys& keys, Certificate& certificate);
};
std::ostream& operator<<(std::ostream& out, const BadCertificate& bad) { return out << bad.what; }

const BadCertificate kBadCertificates[] = {
    {"a signature that does not hold", [](const Keys&, Certificate& c) { c.entries[1].signature.bytes[5] ^= 1; }},
    {"another's signature", [](const Keys&, Certificate& c) { c.entries[1].signature = c.entries[0].signature; }},
    {"too few signers", [](const Keys&, Certificate& c) { c.entries.pop_back(); }},
    {"no signers", [](const Keys&, Certificate& c) { c.entries.clear(); }},
    {"a signer twice", [](const Keys&, Certificate& c) { c.entries[2] = c.entries[1]; }},
    {"a fourth signature that does not hold",
     [](const Keys&, Certificate& c) { c.entries.push_back({ReplicaId(3), Signature{}}); }},
    {"a signer that is no member", [](const Keys&, Certificate& c) { c.entries[2].signer = ReplicaId(4); }},
    {"prepares for commits",
     [](const Keys& keys, Certificate& c) {
       c = keys.certificate(keys.statement(StatementKind::prepare, 2, c.statement.digest), kQuorum);
     }},
    {"another digest than the batch's",
     [](const Keys& keys, Certificate& c) {
       c = keys.certificate(keys.statement(StatementKind::commit, 2, Digest{{1}}), kQuorum);
     }},
    {"the null digest",
     [](const Keys& keys, Certificate& c) {
       c = keys.certificate(keys.statement(StatementKind::commit, 2, kNullDigest), kQuorum);
     }},
    {"another cluster",
     [](const Keys& keys, Certificate& c) {
       Statement other = c.statement;
       other.cluster = Digest{{8}};
       c = keys.certificate(other, kQuorum);
     }},
};

Certificate good_certificate(const Keys& keys, const BatchPtr& batch) {
  return keys.certificate(keys.statement(StatementKind::commit, 2, batch->digest), kQuorum);
}

BOOST_DATA_TEST_CASE(an_invalid_certificate_decides_nothing, kBadCertificates, bad) {
  AuditRig cluster;
  // The other stores hold another batch. So wrongly accepting the certificate would show as a conflict.
  for (const std::uint32_t id : {0u, 1u, 2u}) cluster[id].decide(2, cluster.reservation(kWriter, 11));
  const BatchPtr batch = cluster.reservation(kOtherWriter, 12);
  Certificate certificate = good_certificate(cluster.keys, batch);
  bad.spoil(cluster.keys, certificate);
  cluster[3].keep(certificate, batch);
  const Report report = cluster.run_audit();
  BOOST_TEST(report.signatures.certificates_checked == 8u);
  BOOST_TEST(report.signatures.certificates_invalid == 1u);
  BOOST_TEST(names(report.invalid_in) == "3 ");
  BOOST_TEST(report.verdict == Verdict::indeterminate);  // what replica 3 really decided is not there
  BOOST_TEST(report.conflicts.empty());
  BOOST_TEST(sales(report.double_sold) == "");
  BOOST_TEST(report.accused.empty());  // a store's content convicts nobody: anyone may have written it
}

// The case above would pass for any report if the certificate were bad before it was spoiled.
BOOST_AUTO_TEST_CASE(the_certificate_of_the_table_is_good_unspoiled) {
  AuditRig cluster;
  const BatchPtr batch = cluster.reservation(kOtherWriter, 12);
  cluster[3].keep(good_certificate(cluster.keys, batch), batch);
  BOOST_TEST(cluster.run_audit({3}).signatures.certificates_invalid == 0u);
  BOOST_TEST(cluster.run_audit({3}).damage.empty());
}

BOOST_AUTO_TEST_CASE(a_history_is_followed_no_further_than_its_first_invalid_certificate) {
  AuditRig cluster;
  cluster[3].decide(2, nullptr, {0, 1});
  cluster[3].decide(3, nullptr);
  const Report report = cluster.run_audit({3});
  BOOST_TEST(report.slots == 1u);
  BOOST_TEST(report.signatures.certificates_checked == 3u);
  BOOST_TEST(report.signatures.certificates_invalid == 1u);
}

BOOST_AUTO_TEST_CASE(the_private_history_of_an_accused_replica_violates_nothing) {
  AuditRig cluster;
  for (const std::uint32_t id : {0u, 1u, 2u}) cluster[id].decide(2, cluster.reservation(kWriter, 11));
  cluster[3].decide(2, cluster.reservation(kOtherWriter, 12), {3});
  cluster[3].keep_root(2, Digest{{66}});
  BOOST_TEST(cluster.run_audit().verdict == Verdict::indeterminate);
  cluster[1].keep_evidence(contradiction_of(cluster.keys, 3));
  const Report report = cluster.run_audit();
  BOOST_TEST(names(report.accused) == "3 ");
  BOOST_TEST(report.signatures.certificates_invalid == 1u);  // it is still reported
  BOOST_TEST(!report.states_differ_at);
  BOOST_TEST(report.common_checkpoint == SequenceNumber(2));
  BOOST_TEST(report.verdict == Verdict::safe);
  // An invalid certificate in another replica's store is not excused.
  cluster[2].decide(3, nullptr, {0, 1});
  BOOST_TEST(cluster.run_audit().verdict == Verdict::indeterminate);
}

// The same bytes and signature under another name.
RequestPtr claimed_by(ClientId client, const RequestPtr& request) {
  return std::make_shared<Request>(make_request(client, request->number, request->body, request->signature));
}

BOOST_AUTO_TEST_CASE(a_request_that_its_client_never_signed_is_forged) {
  const Keys keys;
  const RequestPtr good = keys.request(kWriter, 1, reserve_of_class(11));
  const RequestPtr edited = std::make_shared<Request>(make_request(
      kWriter, RequestNumber(1), encode_commands({booking::encode(reserve_of_class(12))}), good->signature));
  const RequestPtr unsigned_request =
      std::make_shared<Request>(make_request(kWriter, RequestNumber(1), good->body, Signature{}));
  const RequestPtr forged[] = {edited, unsigned_request, claimed_by(kOtherWriter, good), claimed_by(ClientId(9), good)};
  for (const RequestPtr& request : forged) {
    AuditRig cluster;
    cluster.decide(2, cluster.batch(2, {keys.request(kOtherWriter, 2, reserve_of_class(13)), request}));
    const Report report = cluster.run_audit();
    BOOST_TEST(report.signatures.requests_checked == 3u);
    BOOST_TEST(report.signatures.requests_forged == 1u);
    BOOST_TEST(report.verdict == Verdict::indeterminate);  // its client may have vouched for it
    BOOST_TEST(report.signatures.certificates_invalid == 0u);
  }
  AuditRig cluster;
  cluster.decide(2, cluster.batch(2, {good}));
  BOOST_TEST(!cluster.run_audit().violated());
}

BOOST_AUTO_TEST_CASE(different_roots_at_the_common_checkpoint_are_seen) {
  AuditRig cluster;
  cluster.decide(2, cluster.reservation(kWriter, 11));
  const Digest root = cluster[0].application.root();
  for (const auto& replica_store : cluster.replica_stores) {  // as after pruning: nothing to recompute the state from
    const Record erased{Table::archive, sequence_key(SequenceNumber(1)), std::nullopt};
    BOOST_REQUIRE(replica_store->store.commit({&erased, 1}).has_value());
    replica_store->keep_root(2, root);
  }
  BOOST_TEST(!cluster.run_audit().states_differ_at);
  BOOST_TEST(cluster.run_audit().from.value == 3u);
  BOOST_TEST(!cluster.run_audit().sales_are_known);
  cluster[2].keep_root(2, Digest{{1}});
  const Report report = cluster.run_audit();
  BOOST_TEST(report.states_differ_at.has_value());
  BOOST_TEST(report.verdict == Verdict::indeterminate);  // anybody may have written that root
  BOOST_TEST(report.common_checkpoint == SequenceNumber(2));
}

// The stores may agree on a state that does not follow from what was decided.
BOOST_AUTO_TEST_CASE(roots_are_compared_with_the_state_that_the_slots_give) {
  AuditRig cluster;
  cluster.decide(2, cluster.reservation(kWriter, 11));
  for (const auto& replica_store : cluster.replica_stores) replica_store->keep_root(2, Digest{{1}});
  Report report = cluster.run_audit();
  BOOST_TEST(report.states_differ_at.has_value());
  BOOST_TEST(report.verdict == Verdict::indeterminate);
  // The verdict changes if a quorum signed that state.
  const Statement checkpoint = cluster.keys.statement(StatementKind::checkpoint, 2, Digest{{1}});
  Writer certificate;
  encode(certificate, cluster.keys.certificate(checkpoint, kQuorum));
  cluster[2].put(Table::journal, to_bytes("S"), certificate.take());
  report = cluster.run_audit();
  BOOST_TEST(report.violated());
  BOOST_TEST(report.checkpoints_in_conflict.size() == 1u);
}

struct BadEvidence {
  const char* what;
  Bytes (*bytes)(const Keys& keys);
};
std::ostream& operator<<(std::ostream& out, const BadEvidence& bad) { return out << bad.what; }

const BadEvidence kBadEvidence[] = {
    {"no evidence at all", [](const Keys&) { return to_bytes("garbage"); }},
    {"a first signature that does not hold",
     [](const Keys& keys) {
       pbft::Evidence evidence = contradiction_of(keys, 3);
       evidence.first.signature.bytes[0] ^= 1;
       return pbft::encode(evidence);
     }},
    {"a second signature that does not hold",
     [](const Keys& keys) {
       pbft::Evidence evidence = contradiction_of(keys, 3);
       evidence.second->signature.bytes[0] ^= 1;
       return pbft::encode(evidence);
     }},
    {"one statement twice",
     [](const Keys& keys) {
       pbft::Evidence evidence = contradiction_of(keys, 3);
       evidence.second = evidence.first;
       return pbft::encode(evidence);
     }},
    {"the other order",
     [](const Keys& keys) {
       pbft::Evidence evidence = contradiction_of(keys, 3);
       std::swap(evidence.first, *evidence.second);
       return pbft::encode(evidence);
     }},
    {"another kind than it is",
     [](const Keys& keys) {
       pbft::Evidence evidence = contradiction_of(keys, 3);
       evidence.kind = pbft::EvidenceKind::conflicting_commits;
       return pbft::encode(evidence);
     }},
    {"a byte too many",
     [](const Keys& keys) {
       Bytes bytes = pbft::encode(contradiction_of(keys, 3));
       bytes.push_back(0);
       return bytes;
     }},
    {"another cluster's",
     [](const Keys& keys) {
       Keys others = keys;
       others.cluster = Digest{{8}};
       return pbft::encode(contradiction_of(others, 3));
     }},
};

BOOST_DATA_TEST_CASE(evidence_that_does_not_convict_is_counted_and_accuses_nobody, kBadEvidence, bad) {
  AuditRig cluster;
  cluster[0].put(Table::evidence, to_bytes("key"), bad.bytes(cluster.keys));
  const Report report = cluster.run_audit();
  BOOST_TEST(report.signatures.evidence_rejected == 1u);
  BOOST_TEST(report.evidence.empty());
  BOOST_TEST(report.accused.empty());
  BOOST_TEST(!report.violated());
}

BOOST_AUTO_TEST_CASE(one_contradiction_counts_once_in_however_many_stores) {
  AuditRig cluster;
  for (const std::uint32_t id : {0u, 1u, 2u}) cluster[id].keep_evidence(contradiction_of(cluster.keys, 3));
  cluster[2].keep_evidence(contradiction_of(cluster.keys, 1));
  const Report report = cluster.run_audit();
  BOOST_TEST(report.evidence.size() == 2u);
  BOOST_TEST(names(report.accused) == "1 3 ");
  BOOST_TEST(report.signatures.evidence_rejected == 0u);
  BOOST_TEST(report.verdict == Verdict::indeterminate);  // so many liars can do harm that no store here shows
  BOOST_TEST(report.uncertainties.size() == 1u);
}

// Slot 3 comes after the damage, and is still compared.
BOOST_AUTO_TEST_CASE(damage_hides_nothing_that_comes_after_it) {
  const Bytes second = sequence_key(SequenceNumber(2));
  for (const char* const what : {"no slot", "flipped", "lost"}) {
    AuditRig cluster;
    cluster.decide(2, nullptr);
    cluster[0].decide(3, cluster.reservation(kWriter, 11), {0, 2, 3});
    cluster[1].decide(3, cluster.reservation(kOtherWriter, 12), {1, 2, 3});
    for (const std::uint32_t id : {2u, 3u}) cluster[id].vote_on(3);
    if (what[0] == 'n') cluster[1].put(Table::archive, second, to_bytes(what));  // valid seal, invalid content
    if (what[0] == 'f') BOOST_REQUIRE(cluster[1].disk.damage(Table::archive, second, 40, 1));
    if (what[0] == 'l') cluster[1].disk.lose(Table::archive, second);
    const Report report = cluster.run_audit();
    BOOST_REQUIRE(!report.damage.empty());
    for (const Damage& damage : report.damage) BOOST_TEST(damage.replica == ReplicaId(1), damage.what);
    BOOST_TEST(report.conflicts.size() == 1u, what);
    BOOST_TEST(report.violated());
    BOOST_TEST(names(report.accused) == "2 3 ");
  }
}

BOOST_AUTO_TEST_CASE(a_slot_kept_under_another_number_is_damage) {
  AuditRig cluster;
  const Bytes first = cluster[0].store.get(Table::archive, sequence_key(SequenceNumber(1))).value().value();
  cluster[0].put(Table::archive, sequence_key(SequenceNumber(2)), first);
  BOOST_TEST(cluster.run_audit().damage.size() == 1u);
}

// Replicas archive every slot in order, so a missing slot was removed.
BOOST_AUTO_TEST_CASE(a_gap_is_reported_as_damage) {
  AuditRig cluster;
  cluster.decide(2, nullptr);
  cluster.decide(3, nullptr);
  cluster.decide(4, nullptr);
  cluster[0].disk.lose(Table::archive, sequence_key(SequenceNumber(2)));
  cluster[0].disk.lose(Table::archive, sequence_key(SequenceNumber(3)));
  const Report report = cluster.run_audit();
  BOOST_TEST(report.verdict == Verdict::indeterminate);
  BOOST_REQUIRE(report.damage.size() == 1u);
  BOOST_TEST(report.damage[0].what == "memory: slots 2 to 3 are missing");
}

// Slots are archived before their checkpoint. A store without them has lost or hidden them.
BOOST_AUTO_TEST_CASE(an_archive_that_ends_before_its_checkpoint_is_damage) {
  AuditRig cluster;
  for (std::uint64_t n = 2; n <= 4; ++n) cluster.decide(n, nullptr);
  cluster[0].put(Table::meta, to_bytes("checkpoint"), Writer().u64(4).take());
  BOOST_TEST(cluster.run_audit().verdict == Verdict::safe);
  for (const std::uint64_t n : {4, 3}) cluster[0].disk.lose(Table::archive, sequence_key(SequenceNumber(n)));
  const Report report = cluster.run_audit();
  BOOST_TEST(report.verdict == Verdict::indeterminate);
  BOOST_REQUIRE(report.damage.size() == 1u);
  BOOST_TEST(report.damage[0].what == "memory: the archive ends at slot 2, before checkpoint 4");
  for (const std::uint64_t n : {2, 1}) cluster[0].disk.lose(Table::archive, sequence_key(SequenceNumber(n)));
  BOOST_TEST(cluster.run_audit().verdict == Verdict::indeterminate);
}

// A liar fills its store with slots that it signs with invented keys. If the audit believed those slots, they would
// contradict every history and convict honest replicas.
BOOST_AUTO_TEST_CASE(slots_signed_with_invented_keys_convict_nobody) {
  AuditRig cluster;
  for (std::uint64_t n = 2; n <= 26; ++n) cluster.decide(n, nullptr);
  const auto invented_key = [](std::uint32_t id) { return SigningKey::from_seed(seed_of(5, id)); };
  const auto keep = [&](std::uint64_t n, const BatchPtr& batch) {
    Certificate commits{cluster.keys.statement(StatementKind::commit, n, batch->digest), {}};
    for (const std::uint32_t id : kQuorum) {
      Statement s = commits.statement;
      s.signer = {SignerRole::replica, id};
      commits.entries.push_back({ReplicaId(id), invented_key(id).sign(s.encode())});
    }
    cluster[0].put(Table::archive, sequence_key(SequenceNumber(n)), pbft::encode_archived(commits, batch));
  };
  for (std::uint64_t n = 1; n <= 26; ++n) {
    keep(n, AuditRig::batch(n, {cluster.keys.request(kWriter, n, reserve_of_class(n))}));
  }
  const Report report = cluster.run_audit();
  BOOST_TEST(report.verdict == Verdict::indeterminate);
  BOOST_TEST(report.conflicts.empty());
  BOOST_TEST(report.accused.empty());
  BOOST_TEST(names(report.invalid_in) == "0 ");
  BOOST_TEST(report.signatures.certificates_invalid == 26u);
}

BOOST_AUTO_TEST_CASE(a_cancelled_sale_was_a_sale) {
  AuditRig cluster;
  cluster[2].decide(2, cluster.reservation(kWriter, 11), {0, 1, 2});
  cluster[2].decide(3, AuditRig::batch(3, {cluster.keys.request(kWriter, 2, booking::Cancel{"11"})}), {0, 1, 2});
  cluster[3].decide(2, cluster.reservation(kOtherWriter, 12), {0, 1, 3});
  cluster[3].decide(3, nullptr, {0, 1, 3});
  BOOST_TEST(sales(cluster.run_audit().double_sold) == "V/C-1: 11 12;");
}

// The histories conflict over something else. Both sold the suite to one booking after another, in the same order.
BOOST_AUTO_TEST_CASE(a_suite_that_passes_on_is_sold_once_at_a_time) {
  AuditRig cluster;
  cluster[2].decide(2, nullptr, {0, 1, 2});
  cluster[3].decide(2, AuditRig::batch(2, {cluster.keys.request(kOtherWriter, 7, booking::Show{"V", {}, {}})}),
                    {0, 1, 3});
  const auto& keys = cluster.keys;
  cluster.decide(3, AuditRig::batch(3, {keys.request(kWriter, 1, reserve_of_class(11)),
                                        keys.request(kWriter, 2, booking::Cancel{"11"}),
                                        keys.request(kOtherWriter, 1, reserve_of_class(12))}));
  const Report report = cluster.run_audit({2, 3});
  BOOST_TEST(report.conflicts.size() == 1u);
  BOOST_TEST(sales(report.double_sold) == "");
}

// Replica 3 was given a different history, noticed that, and adopted the others' state. Only its own certificates show
// the conflict.
BOOST_AUTO_TEST_CASE(what_was_given_up_is_compared_too) {
  for (const std::uint64_t checkpoint : {4u, 8u}) {  // at replica 3's last slot, or ahead of it
    AuditRig cluster;
    for (const std::uint32_t id : {0u, 1u, 2u}) cluster[id].decide(2, cluster.reservation(kWriter, 11), {0, 1, 2});
    cluster[3].decide(2, cluster.reservation(kOtherWriter, 12), {0, 1, 3});
    for (std::uint64_t n = 3; n <= checkpoint + 1; ++n) {
      for (const std::uint32_t id : {0u, 1u, 2u}) cluster[id].decide(n, nullptr);
      if (n <= 4 || n > checkpoint) cluster[3].decide(n, nullptr);
    }
    const Record installed_checkpoints = installed_checkpoints_record({SequenceNumber(checkpoint)});
    BOOST_REQUIRE(cluster[3].store.commit({&installed_checkpoints, 1}).has_value());
    cluster[3].put(Table::meta, to_bytes("checkpoint"), Writer().u64(checkpoint).take());
    cluster[3].forget_roots();
    const Report report = cluster.run_audit();
    BOOST_TEST(report.violated());
    BOOST_TEST(report.damage.empty());
    BOOST_TEST(report.conflicts.size() == 1u);
    BOOST_TEST(sales(report.double_sold) == "V/C-1: 11 12;");
    BOOST_TEST(names(report.accused) == "0 1 ");
    BOOST_TEST(report.slots == checkpoint + 1);
  }
}

BOOST_AUTO_TEST_SUITE_END()

}  // namespace
}  // namespace breakwater::audit::audit_test
