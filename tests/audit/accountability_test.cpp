// When more than f replicas lie and agreement breaks, the audit names the liars by their signatures, or names nobody.
#include <boost/test/unit_test.hpp>

#include "pbft/validation.hpp"
#include "replica/superseded_history.hpp"
#include "tests/support/assertions.hpp"
#include "tests/support/audit_rig.hpp"

namespace breakwater::audit::accountability_test {
namespace {

using namespace testing;
using pbft::EvidenceKind;
using pbft::PreparedCertificate;
using pbft::ViewChangePtr;

// Slot 2 was decided for booking 11 in view 0 and for booking 12 in view `second_view`.
struct TwoViews : AuditRig {
  explicit TwoViews(std::uint64_t second_view = 1) {
    first = reservation(kWriter, 11);
    second = reservation(kOtherWriter, 12);
    replica_stores[2]->decide(2, first, {0, 1, 2}, 0);
    replica_stores[3]->decide(2, second, {0, 1, 3}, second_view);
  }
  PreparedCertificate prepared(const BatchPtr& batch, std::uint64_t view,
                               const std::vector<std::uint32_t>& voters) const {
    const auto primary = static_cast<std::uint32_t>(view % kReplicas);
    return {keys.signed_by(primary, keys.statement(StatementKind::pre_prepare, 2, batch->digest, view)),
            keys.certificate(keys.statement(StatementKind::prepare, 2, batch->digest, view), voters)};
  }
  ViewChangePtr view_change(std::uint32_t signer, std::uint64_t view, std::vector<PreparedCertificate> prepared) const {
    pbft::ViewChange::Body body{std::nullopt, std::move(prepared)};
    Bytes encoded = pbft::encode_body(body);
    const Statement s = keys.statement(StatementKind::view_change, 0, pbft::view_change_body_digest(encoded), view);
    return std::make_shared<pbft::ViewChange>(keys.signed_by(signer, s), std::move(body), std::move(encoded));
  }
  // The new-view that the primary signs for V. With `dropped`, it proposes nothing although V has certificates.
  pbft::NewView new_view(std::uint64_t view, std::vector<ViewChangePtr> view_changes, bool dropped = false) const {
    const auto primary = static_cast<std::uint32_t>(view % kReplicas);
    pbft::NewView::Body body{std::move(view_changes), {}};
    if (!dropped) {
      const auto plan = pbft::plan_new_view(body.view_changes);
      for (const Statement& s : pbft::pre_prepares_of(plan, ViewNumber(view), keys.config)) {
        body.pre_prepares.push_back(keys.signed_by(primary, s));
      }
    }
    Bytes encoded = pbft::encode_body(body);
    const Statement s = keys.statement(StatementKind::new_view, 0, pbft::new_view_body_digest(encoded), view);
    return {keys.signed_by(primary, s), std::move(body), std::move(encoded)};
  }
  void keep(std::uint32_t replica, const pbft::NewView& new_view) {
    replica_stores[replica]->put(Table::transcripts, Writer().ordered_u64(new_view.view().value).take(),
                                 pbft::encode_transcript(new_view));
  }

  BatchPtr first, second;
};

std::set<EvidenceKind> kinds(const Report& report) {
  std::set<EvidenceKind> out;
  for (const EvidenceSummary& evidence : report.evidence) out.insert(pbft::decode_evidence(evidence.encoded)->kind);
  return out;
}

BOOST_AUTO_TEST_SUITE(accountability)

BOOST_AUTO_TEST_CASE(without_transcripts_two_views_are_indeterminate) {
  const TwoViews cluster;
  const Report report = cluster.run_audit({2, 3});
  BOOST_TEST(report.violated());
  BOOST_TEST(report.conflicts.size() == 1u);
  BOOST_TEST(sales(report.double_sold) == "V/C-1: 11 12;");
  BOOST_TEST(report.accused.empty());
  BOOST_TEST(report.accountability == Accountability::indeterminate);
  BOOST_TEST(report.indeterminate_because.find("no store here kept a new-view") != std::string::npos);
}

// Replicas 0 and 1 committed in view 0, but left it as if they had prepared nothing. Replica 3 really prepared nothing.
BOOST_AUTO_TEST_CASE(a_replica_that_hides_a_commit_on_leaving_a_view_is_named) {
  TwoViews cluster;
  cluster.keep(3, cluster.new_view(1, {cluster.view_change(0, 1, {}), cluster.view_change(1, 1, {}),
                                       cluster.view_change(3, 1, {})}));
  const Report report = cluster.run_audit({2, 3});
  BOOST_TEST(names(report.accused) == "0 1 ");
  BOOST_TEST(kinds(report) == std::set{EvidenceKind::hidden_prepared});
  BOOST_TEST(report.accountability == Accountability::complete);
  BOOST_TEST(report.transcripts == 1u);
}

// The decisions are three views apart, and the lie was told in a view between them.
BOOST_AUTO_TEST_CASE(the_lie_may_be_in_a_view_between) {
  TwoViews cluster(3);
  const auto later = cluster.prepared(cluster.second, 1, {0, 3});
  cluster.keep(2, cluster.new_view(1, {cluster.view_change(0, 1, {}), cluster.view_change(1, 1, {}),
                                       cluster.view_change(3, 1, {})}));
  cluster.keep(3, cluster.new_view(3, {cluster.view_change(0, 3, {later}), cluster.view_change(1, 3, {later}),
                                       cluster.view_change(3, 3, {later})}));
  Report report = cluster.run_audit({2, 3});
  BOOST_TEST(names(report.accused) == "0 1 ");
  BOOST_TEST(report.accountability == Accountability::complete);
  // Without the store that kept the lie, the later new-view shows nothing: carrying a later certificate is honest.
  report = TwoViews(3).run_audit({2, 3});
  BOOST_TEST(report.accountability == Accountability::indeterminate);
}

// Replica 2 honestly carries its prepared certificate. The new primary ignores it.
BOOST_AUTO_TEST_CASE(a_new_view_that_drops_a_certificate_convicts_its_primary) {
  TwoViews cluster;
  const auto carried = cluster.prepared(cluster.first, 0, {1, 2});
  cluster.keep(3, cluster.new_view(1,
                                   {cluster.view_change(0, 1, {}), cluster.view_change(1, 1, {carried}),
                                    cluster.view_change(2, 1, {carried})},
                                   true));
  const Report report = cluster.run_audit({2, 3});
  BOOST_TEST(names(report.accused) == "0 1 ");
  BOOST_TEST(kinds(report) == (std::set{EvidenceKind::hidden_prepared, EvidenceKind::bad_new_view}));
  BOOST_TEST(report.accountability == Accountability::complete);
}

// Two batches were prepared in one view, and one was decided there. The votes inside a view-change convict the liars.
BOOST_AUTO_TEST_CASE(votes_inside_view_changes_convict) {
  TwoViews cluster;
  const auto other = cluster.prepared(cluster.second, 0, {1, 3});
  cluster.keep(3, cluster.new_view(1, {cluster.view_change(0, 1, {other}), cluster.view_change(1, 1, {other}),
                                       cluster.view_change(3, 1, {other})}));
  const Report report = cluster.run_audit({2, 3});
  BOOST_TEST(names(report.accused) == "0 1 ");
  BOOST_TEST(kinds(report) ==
             (std::set{EvidenceKind::conflicting_prepare_commit, EvidenceKind::conflicting_pre_prepare_commit}));
  BOOST_TEST(report.accountability == Accountability::complete);
}

// An honest replica carries its certificate, is already past the slot, or never committed. None of these accuses it.
BOOST_AUTO_TEST_CASE(honest_view_changes_accuse_nobody) {
  TwoViews cluster(3);
  const auto carried = cluster.prepared(cluster.first, 0, {1, 2});
  cluster.keep(2, cluster.new_view(1, {cluster.view_change(0, 1, {carried}), cluster.view_change(1, 1, {carried}),
                                       cluster.view_change(2, 1, {carried})}));
  cluster.keep(3, cluster.new_view(2, {cluster.view_change(0, 2, {carried}), cluster.view_change(2, 2, {carried}),
                                       cluster.view_change(3, 2, {})}));
  const Report report = cluster.run_audit({2, 3});
  BOOST_TEST(report.accused.empty());
  BOOST_TEST(report.transcripts == 2u);
  BOOST_TEST(report.accountability == Accountability::indeterminate);
  BOOST_TEST(report.indeterminate_because.find("do not show") != std::string::npos);
}

// A store can claim anything; only signatures accuse.
BOOST_AUTO_TEST_CASE(forged_transcripts_accuse_nobody) {
  TwoViews cluster;
  pbft::NewView forged = cluster.new_view(
      1, {cluster.view_change(0, 1, {}), cluster.view_change(1, 1, {}), cluster.view_change(3, 1, {})});
  pbft::NewView::Body body = forged.body;
  for (ViewChangePtr& view_change : body.view_changes) {
    pbft::ViewChange unsigned_one = *view_change;
    unsigned_one.header.signature.bytes[0] ^= 1;
    view_change = std::make_shared<pbft::ViewChange>(unsigned_one);
  }
  Bytes encoded = pbft::encode_body(body);
  SignedStatement header = forged.header;
  header.statement.digest = pbft::new_view_body_digest(encoded);
  cluster.keep(3, {header, std::move(body), std::move(encoded)});
  cluster.replica_stores[2]->put(Table::transcripts, to_bytes("damaged"), to_bytes("no transcript"));
  const Report report = cluster.run_audit({2, 3});
  BOOST_TEST(report.accused.empty());
  BOOST_TEST(report.accountability == Accountability::indeterminate);
}

// Two replicas are known to have lied long ago. That does not make them guilty of anything else.
BOOST_AUTO_TEST_CASE(an_old_conviction_explains_no_new_conflict) {
  TwoViews cluster;
  for (const std::uint32_t byzantine : {0u, 2u}) cluster[1].keep_evidence(contradiction_of(cluster.keys, byzantine));
  const Report report = cluster.run_audit();
  BOOST_TEST(report.violated());
  BOOST_TEST(names(report.accused) == "0 2 ");
  BOOST_REQUIRE(report.conflicts.size() == 1u);
  BOOST_TEST(report.conflicts[0].guilty.empty());
  BOOST_TEST(report.accountability == Accountability::indeterminate);
}

class CountingChecker final : public SignatureChecker {
 public:
  explicit CountingChecker(const Roster& roster) : checker_(roster) {}
  bool verifies(const SignedStatement& s) const override {
    ++asked;
    return checker_.verifies(s);
  }
  mutable std::uint64_t asked = 0;

 private:
  Ed25519Checker checker_;
};

// A liar's store has a new-view stuffed with statements that nobody signed. Comparing all pairs would take minutes.
BOOST_AUTO_TEST_CASE(each_statement_is_verified_once) {
  TwoViews cluster;
  const auto asked = [&](const std::string& guilty) {
    const CountingChecker checker(cluster.keys.roster);
    const AuditedGroup group{{cluster.keys.roster, pbft::kProofFormat, {2}},
                             pbft::make_proof_checker(checker, cluster.keys.config)};
    const Report report = audit::run_audit(group, cluster.audited_stores(), [](auto, auto) {});
    BOOST_TEST(names(report.accused) == guilty);
    return checker.asked;
  };
  const std::uint64_t before = asked("");
  constexpr std::uint64_t kStuffed = 1024;
  pbft::NewView::Body body;
  for (std::uint64_t i = 0; i < kStuffed; ++i) {
    const Digest digest = hash("stuffing", Writer().u64(i).bytes());
    Statement s = cluster.keys.statement(StatementKind::pre_prepare, 2, digest, 1);
    s.signer = cluster.keys.config.signatory(ReplicaId(static_cast<std::uint32_t>(i % kReplicas)));
    body.pre_prepares.push_back({s, {}});
  }
  Bytes encoded = pbft::encode_body(body);
  const Statement header = cluster.keys.statement(StatementKind::new_view, 0, pbft::new_view_body_digest(encoded), 9);
  cluster.keep(1, {cluster.keys.signed_by(1, header), std::move(body), std::move(encoded)});
  BOOST_TEST(asked("1 ") <= before + 2 * kStuffed);  // only a liar signs such a new-view
}

BOOST_AUTO_TEST_CASE(an_unsigned_copy_hides_no_view_change) {
  TwoViews cluster;
  std::vector<ViewChangePtr> told = {cluster.view_change(0, 1, {}), cluster.view_change(1, 1, {}),
                                     cluster.view_change(3, 1, {})};
  for (const std::uint32_t id : {0u, 3u}) cluster.keep(id, cluster.new_view(1, told));
  for (ViewChangePtr& view_change : told) {
    auto copy = std::make_shared<pbft::ViewChange>(*view_change);
    copy->header.signature = {};
    view_change = copy;
  }
  cluster.keep(0, cluster.new_view(4, told));
  BOOST_TEST(names(cluster.run_audit().conflicts.at(0).guilty) == "0 1 ");
}

// Each proof holds the whole view-change.
BOOST_AUTO_TEST_CASE(a_liar_cannot_multiply_the_proofs_against_itself) {
  TwoViews cluster;
  cluster.keep(0, cluster.new_view(100, {cluster.view_change(0, 100, {})}));
  const std::size_t before = cluster.run_audit().evidence.size();
  for (std::uint64_t view = 2; view < 50; ++view) {
    const Statement commit = cluster.keys.statement(StatementKind::commit, 2, kNullDigest, view);
    const Bytes record = pbft::encode_archived(cluster.keys.certificate(commit, {0}), nullptr);
    cluster[0].put(Table::transcripts, superseded_slot_key(SequenceNumber(2), record), record);
  }
  BOOST_TEST(cluster.run_audit().evidence.size() == before);
}

// One half ends with its sale; the other half sells the same suite a slot later.
BOOST_AUTO_TEST_CASE(beside_a_conflict_not_all_sales_are_known) {
  AuditRig cluster;
  cluster[2].decide(2, cluster.reservation(kWriter, 11), {0, 1, 2});
  cluster[3].decide(2, nullptr, {0, 1, 3});
  cluster[3].decide(3, cluster.reservation(kOtherWriter, 12), {0, 1, 3});
  BOOST_TEST(!cluster.run_audit().sales_are_known);
}

BOOST_AUTO_TEST_CASE(other_new_views_of_its_primary_do_not_crowd_out_the_real_one) {
  TwoViews cluster;
  for (std::uint64_t i = 0; i < 10; ++i) {
    const pbft::NewView other = cluster.new_view(1, {cluster.view_change(1, 50 + i, {})});
    cluster[1].put(Table::transcripts, Writer().ordered_u64(i).take(), pbft::encode_transcript(other));
  }
  cluster.keep(3, cluster.new_view(1, {cluster.view_change(0, 1, {}), cluster.view_change(1, 1, {}),
                                       cluster.view_change(3, 1, {})}));
  BOOST_TEST(names(cluster.run_audit().conflicts.at(0).guilty) == "0 1 ");
}

BOOST_AUTO_TEST_CASE(the_signers_of_two_stable_checkpoints_are_named) {
  AuditRig cluster;
  for (const std::uint8_t id : {std::uint8_t{2}, std::uint8_t{3}}) {
    Writer out;
    encode(out,
           cluster.keys.certificate(cluster.keys.statement(StatementKind::checkpoint, 8, Digest{{id}}), {0, 1, id}));
    cluster[id].put(Table::journal, to_bytes("S"), out.take());
  }
  BOOST_TEST(names(cluster.run_audit().accused) == "0 1 ");
}

BOOST_AUTO_TEST_SUITE_END()

}  // namespace
}  // namespace breakwater::audit::accountability_test
