#include "sdk/audit/contradictions.hpp"

#include <fmt/format.h>
#include <algorithm>

#include "crypto/hash/digest.hpp"
#include "pbft/limits.hpp"
#include "pbft/validation.hpp"
#include "replica/superseded_history.hpp"
#include "sdk/audit/store_report.hpp"

namespace breakwater::audit {

namespace {

// Two statements about the same thing are enough to convict. There are three kinds of votes, and each may contradict
// another.
constexpr std::size_t kKeptPerSubject = 6;

}  // namespace

void ContradictionFinder::read(const Store& store, Findings& findings) {
  const auto read_slot = [&](ByteView record) {
    const std::optional<DecidedSlot> slot = decode_pbft_slot(record);
    if (!slot || !disputed_.contains(slot->sequence) || !certifies(group_, *slot)) return;
    add(*slot->commits);
    if (!begins_a_conflict(slot->sequence)) return;
    for (const Certificate::Entry& entry : slot->commits->entries) {
      first_commits_.emplace(slot->commits->signed_by(entry).statement, entry.signature);
    }
  };
  for (const SequenceNumber n : disputed_) {
    const auto record = store.get(Table::archive, sequence_key(n));
    if (record && *record) read_slot(**record);  // damage was found when the archive was read
  }
  if (const auto stable = verified_stable_certificate(store, group_)) add(*stable);
  std::size_t new_views = 0;
  read_records(store, Table::transcripts, findings, [&](ByteView key, ByteView value) {
    if (is_superseded_slot(key)) {
      read_slot(value);
      return true;
    }
    if (new_views++ == pbft::kTranscriptsKept) {
      findings.add(fmt::format("{} holds more new-views than a replica keeps; the rest was not read", store.where()));
      return false;
    }
    if (const auto new_view = pbft::decode_transcript(value)) add(new_view);
    return true;
  });
}

bool ContradictionFinder::verifies(const SignedStatement& s) {
  const Digest name = hash("testimony", s.statement.encode(), s.signature.view());
  if (invalid_.contains(name)) return false;
  if (group_.config.knows(s.statement.signer) && group_.checker.verifies(s)) return true;
  invalid_.insert(name);
  return false;
}

void ContradictionFinder::add(const SignedStatement& s) {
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

// The message itself becomes evidence, so its signature must be valid, even if the statement is already known. We read
// it even if we have enough statements from its signer, because it may convict others.
bool ContradictionFinder::add_header(const pbft::StatementMessage& message, StatementKind kind) {
  if (message.header.statement.kind != kind || !verifies(message.header)) return false;
  add(message.header);
  return true;
}

void ContradictionFinder::add(const Certificate& certificate) {
  for (const Certificate::Entry& entry : certificate.entries) add(certificate.signed_by(entry));
}

void ContradictionFinder::add(const pbft::ViewChangePtr& view_change) {
  if (view_changes_.contains(view_change->header.statement) || !view_change->digests_match()) return;
  if (!add_header(*view_change, StatementKind::view_change)) return;
  view_changes_.emplace(view_change->header.statement, view_change);
  if (!pbft::is_sound(*view_change, group_.config)) return;  // it convicts its signer, but nobody else
  if (view_change->body.stable_checkpoint) add(*view_change->body.stable_checkpoint);
  for (const pbft::PreparedCertificate& prepared : view_change->body.prepared) {
    add(prepared.pre_prepare);
    add(prepared.prepares);
  }
}

void ContradictionFinder::add(const std::shared_ptr<const pbft::NewView>& new_view) {
  if (new_views_.contains(new_view->header.statement) || !add_header(*new_view, StatementKind::new_view)) return;
  new_views_.emplace(new_view->header.statement, new_view);
  std::set<ReplicaId> heard;
  for (const pbft::ViewChangePtr& view_change : new_view->body.view_changes) {
    if (heard.insert(view_change->sender()).second) add(view_change);
  }
  std::set<SequenceNumber> proposed;
  for (const SignedStatement& pre_prepare : new_view->body.pre_prepares) {
    if (proposed.insert(pre_prepare.statement.sequence).second) add(pre_prepare);
  }
}

// True for the first slot in a run of disputed slots. The later slots differ as a result.
bool ContradictionFinder::begins_a_conflict(SequenceNumber n) const {
  return disputed_.contains(n) && !disputed_.contains(SequenceNumber(n.value - 1));
}

// With a commit, the signer promises to include the slot's certificate when it leaves the view.
std::vector<SignedStatement> ContradictionFinder::commits_hidden_by(const pbft::ViewChange& view_change) const {
  const auto carries = [&](const Statement& commit) {
    return std::ranges::any_of(view_change.body.prepared, [&](const pbft::PreparedCertificate& certificate) {
      return certificate.sequence() == commit.sequence && certificate.view() >= commit.view;
    });
  };
  std::vector<SignedStatement> hidden;
  for (const auto& [commit, signature] : first_commits_) {
    const bool is_owed = commit.signer == view_change.header.statement.signer && commit.view < view_change.view() &&
                         commit.sequence > view_change.sequence();
    if (is_owed && !carries(commit)) hidden.push_back({commit, signature});
  }
  return hidden;
}

std::vector<pbft::Evidence> ContradictionFinder::contradictions() const {
  std::map<Bytes, pbft::Evidence> found;
  const auto note = [&](const std::optional<pbft::Evidence>& evidence) {
    if (evidence) found.emplace(pbft::evidence_key(*evidence), *evidence);
  };
  for (const auto& [subject, statements] : statements_) {
    for (auto a = statements.begin(); a != statements.end(); ++a) {
      for (auto b = std::next(a); b != statements.end(); ++b) note(pbft::contradiction(*a, *b, {}));
    }
  }
  std::set<std::pair<Signatory, SequenceNumber>> hidden;  // one proof each is enough; it holds a whole view-change
  for (const auto& [statement, m] : view_changes_) {
    if (!pbft::is_sound(*m, group_.config)) {
      note(pbft::Evidence{pbft::EvidenceKind::bad_view_change, m->header, std::nullopt, m->encoded_body});
      continue;
    }
    for (const SignedStatement& commit : commits_hidden_by(*m)) {
      const std::pair matter(statement.signer, commit.statement.sequence);
      if (hidden.contains(matter)) continue;
      const std::optional<pbft::Evidence> evidence = pbft::contradiction(commit, m->header, m->encoded_body);
      if (evidence) hidden.insert(matter);
      note(evidence);
    }
  }
  for (const auto& [statement, m] : new_views_) {
    if (pbft::is_sound(*m, group_.config)) continue;
    note(pbft::Evidence{pbft::EvidenceKind::bad_new_view, m->header, std::nullopt, m->encoded_body});
  }
  std::vector<pbft::Evidence> out;
  out.reserve(found.size());
  for (auto& [key, evidence] : found) out.push_back(evidence);
  return out;
}

}  // namespace breakwater::audit
