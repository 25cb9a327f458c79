// For the audit of a fork: searches the stores for contradicting statements about the slots that were decided twice.
#include <algorithm>

#include "crypto/hash/digest.hpp"
#include "pbft/evidence/evidence.hpp"
#include "pbft/evidence/proofs.hpp"
#include "pbft/validation.hpp"

namespace breakwater::pbft {

namespace {

// Statements with the same signer, view and slot can convict. Keep two of each of the three kinds of votes.
constexpr std::size_t kKeptPerSubject = 6;

// Collects the statements from stores that can prove who caused a conflict:
// - the commits in the certificates of the disputed slots;
// - each store's stable certificate;
// - each stored new-view, with its proposals for the disputed slots;
// - the view-changes in those new-views, with their stable checkpoints and their prepared certificates for those slots.
// Anybody may have written a store. So each statement is verified once, when it is read, and only valid statements are
// kept and compared. For each signer and subject, we keep only as many as a conviction needs. The work depends only on
// the size of the stores.
class StatementCollector final : public ContradictionFinder {
 public:
  StatementCollector(const SignatureChecker& keys, const Config& config, std::set<SequenceNumber> disputed)
      : keys_(keys), config_(config), disputed_(std::move(disputed)) {}

  void add_certificate(const Certificate& votes) override {
    add(votes);
    if (votes.statement.kind != StatementKind::commit || !begins_a_conflict(votes.statement.sequence)) return;
    for (const auto& vote : votes.entries) first_commits_.emplace(votes.signed_by(vote).statement, vote.signature);
  }

  void add_transcript(ByteView record) override {
    const auto new_view = decode_transcript(record);
    if (new_view == nullptr) return;
    if (new_views_.contains(new_view->header.statement) || !add_header(*new_view, StatementKind::new_view)) return;
    new_views_.emplace(new_view->header.statement, new_view);
    std::set<ReplicaId> heard;
    for (const ViewChangePtr& view_change : new_view->body.view_changes) {
      if (heard.insert(view_change->sender()).second) add(view_change);
    }
    std::set<SequenceNumber> proposed;
    for (const SignedStatement& pre_prepare : new_view->body.pre_prepares) {
      if (proposed.insert(pre_prepare.statement.sequence).second) add(pre_prepare);
    }
  }

  std::uint64_t transcripts() const override { return new_views_.size(); }

  // Two statements of one signer may contradict each other, and a new-view or view-change may convict it on its own.
  std::vector<EvidenceSummary> contradictions() const override {
    std::map<Bytes, Evidence> found;
    const auto note = [&](const std::optional<Evidence>& evidence) {
      if (evidence) found.emplace(evidence_key(*evidence), *evidence);
    };
    for (const auto& [subject, statements] : statements_) {
      for (auto a = statements.begin(); a != statements.end(); ++a) {
        for (auto b = std::next(a); b != statements.end(); ++b) note(contradiction(*a, *b, {}));
      }
    }
    std::set<std::pair<Signatory, SequenceNumber>> hidden;  // one proof per signer and slot is enough; proofs are large
    for (const auto& [statement, m] : view_change_log_) {
      if (!is_sound(*m, config_)) {
        note(Evidence{EvidenceKind::bad_view_change, m->header, std::nullopt, m->encoded_body});
        continue;
      }
      for (const auto& [commit, signature] : first_commits_) {
        const bool is_due =
            commit.signer == statement.signer && commit.view < m->view() && commit.sequence > m->sequence();
        const std::pair promise(statement.signer, commit.sequence);
        if (!is_due || keeps_promise(m->body, commit) || hidden.contains(promise)) continue;
        const std::optional<Evidence> evidence = contradiction({commit, signature}, m->header, m->encoded_body);
        if (evidence) hidden.insert(promise);
        note(evidence);
      }
    }
    for (const auto& [statement, m] : new_views_) {
      if (is_sound(*m, config_)) continue;
      note(Evidence{EvidenceKind::bad_new_view, m->header, std::nullopt, m->encoded_body});
    }
    std::vector<EvidenceSummary> out;
    out.reserve(found.size());
    for (auto& [key, evidence] : found) out.push_back(summary_of(evidence));
    return out;
  }

 private:
  // Only statements with the same Subject can contradict each other: (view, slot) for votes, the view for a view-change
  // or new-view, the slot for a checkpoint.
  struct Subject {
    Signatory signer;
    int group;
    ViewNumber view;
    SequenceNumber sequence;
    auto operator<=>(const Subject&) const = default;
  };

  bool verifies(const SignedStatement& s) {
    const Digest name = hash("testimony", s.statement.encode(), s.signature.view());
    if (invalid_.contains(name)) return false;
    if (config_.knows(s.statement.signer) && keys_.verifies(s)) return true;
    invalid_.insert(name);
    return false;
  }

  void add(const SignedStatement& s) {
    const Statement& statement = s.statement;
    Subject subject{statement.signer, 0, statement.view, statement.sequence};
    switch (statement.kind) {
      case StatementKind::pre_prepare:
      case StatementKind::prepare:
      case StatementKind::commit:
        if (!disputed_.contains(statement.sequence)) return;
        break;
      case StatementKind::view_change:
      case StatementKind::new_view: subject.sequence = SequenceNumber(0); [[fallthrough]];
      default: subject.group = static_cast<int>(statement.kind);
    }
    std::vector<SignedStatement>& kept = statements_[subject];
    // A signer can make many signatures on one statement: one is enough.
    if (std::ranges::count(kept, statement, &SignedStatement::statement) > 0) return;
    if (kept.size() < kKeptPerSubject && verifies(s)) kept.push_back(s);
  }

  // The message itself becomes evidence, so its signature must be valid, even if the statement is already known. We
  // read it even if we have enough statements from its signer, because it may convict others.
  bool add_header(const StatementMessage& message, StatementKind kind) {
    if (message.header.statement.kind != kind || !verifies(message.header)) return false;
    add(message.header);
    return true;
  }

  void add(const Certificate& certificate) {
    for (const Certificate::Entry& entry : certificate.entries) add(certificate.signed_by(entry));
  }

  void add(const ViewChangePtr& view_change) {
    if (view_change_log_.contains(view_change->header.statement) || !view_change->digests_match()) return;
    if (!add_header(*view_change, StatementKind::view_change)) return;
    view_change_log_.emplace(view_change->header.statement, view_change);
    if (!is_sound(*view_change, config_)) return;  // it convicts its signer, but nobody else
    if (view_change->body.stable_checkpoint) add(*view_change->body.stable_checkpoint);
    for (const PreparedCertificate& prepared : view_change->body.prepared) {
      add(prepared.pre_prepare);
      add(prepared.prepares);
    }
  }

  // Whether `n` is the first slot in a run of disputed slots. The later slots differ only as a result.
  bool begins_a_conflict(SequenceNumber n) const {
    return disputed_.contains(n) && !disputed_.contains(SequenceNumber(n.value - 1));
  }

  const SignatureChecker& keys_;
  const Config& config_;
  const std::set<SequenceNumber> disputed_;
  std::set<Digest> invalid_;  // statements with an invalid signature
  std::map<Subject, std::vector<SignedStatement>> statements_;
  std::map<Statement, Signature> first_commits_;  // from the certificates that begin a conflict
  std::map<Statement, ViewChangePtr> view_change_log_;
  std::map<Statement, NewViewPtr> new_views_;
};

}  // namespace

std::unique_ptr<ContradictionFinder> make_finder(const SignatureChecker& keys, const Config& config,
                                                 std::set<SequenceNumber> disputed) {
  return std::make_unique<StatementCollector>(keys, config, std::move(disputed));
}

}  // namespace breakwater::pbft
