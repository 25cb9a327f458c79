#include "tests/fuzz/adversary/knowledge.hpp"

#include <fmt/format.h>

#include "pbft/evidence/evidence.hpp"
#include "pbft/validation.hpp"

namespace breakwater::fuzz {

namespace {

// Returns null for a message that promises nothing.
const pbft::StatementMessage* as_promise(const Message& message) {
  const bool may_be_one = message.kind() != MessageKind::status && message.kind() != MessageKind::view_change_header;
  return may_be_one ? dynamic_cast<const pbft::StatementMessage*>(&message) : nullptr;
}

ByteView view_change_body(const Message& m) {
  return m.kind() == MessageKind::view_change ? ByteView(static_cast<const pbft::ViewChange&>(m).encoded_body)
                                              : ByteView();
}

}  // namespace

void Knowledge::learn(const MessagePtr& message) {
  const pbft::StatementMessage* const m = as_promise(*message);
  if (m == nullptr || !headers_.insert(m->header.statement).second) return;
  if (const auto offence = world_.setup().byzantine.contains(m->sender()) ? std::nullopt : offence_in(*m))
    fail(fmt::format("correct replica {} signs {}", m->sender().value, *offence));

  signed_messages.push_back(message);
  promises_[m->sender()].push_back(m);
  if (const auto asked = std::dynamic_pointer_cast<const pbft::ViewChange>(message)) view_changes.push_back(asked);
  learn(m->header);
  if (const auto* new_view = dynamic_cast<const pbft::NewView*>(m)) {
    for (const SignedStatement& repeated : new_view->body.pre_prepares) learn(repeated);
  }
  if (const auto* proposal = dynamic_cast<const pbft::PrePrepare*>(m); proposal != nullptr && proposal->batch)
    batches_.emplace(proposal->batch->digest, proposal->batch);
}

void Knowledge::learn(const SignedStatement& said) {
  const Statement& s = said.statement;
  if (!statements_.insert(s).second) return;
  if (s.kind == StatementKind::pre_prepare) proposals.push_back(s);
  if (s.kind == StatementKind::checkpoint) checkpoints.push_back(s);
}

std::optional<std::string_view> Knowledge::offence_in(const Message& message) const {
  const pbft::StatementMessage* const m = as_promise(message);
  if (m == nullptr) return std::nullopt;
  if (!pbft::is_sound(*m, config_)) return "an invalid body";
  if (!promises_.contains(m->sender())) return std::nullopt;

  for (const pbft::StatementMessage* const before : promises_.at(m->sender())) {
    const ByteView body = view_change_body(m->kind() == MessageKind::view_change ? *m : *before);
    if (before->view() != m->view() && body.empty()) continue;
    if (const auto found = pbft::contradiction(before->header, m->header, body)) return name_of(found->kind);
  }
  return std::nullopt;
}

Statement Knowledge::statement(StatementKind kind, ReplicaId signer, ViewNumber view, SequenceNumber n,
                               const Digest& digest) const {
  return {kind, config_.cluster, config_.signatory(signer), view, n, digest};
}

bool Knowledge::can_show(const Statement& s) const {
  return world_.setup().byzantine.contains(ReplicaId(s.signer.id)) || statements_.contains(s);
}

SignedStatement Knowledge::show(const Statement& s) const {
  return {s, can_show(s) ? world_.crypto().sign(s) : Signature{}};
}

Certificate Knowledge::certificate(StatementKind kind, const Statement& subject, std::size_t wanted) const {
  Statement vote = subject;
  vote.kind = kind;
  Certificate votes{without_signer(vote), {}};
  for (const ReplicaId id : config_.quorums.ids()) {
    vote.signer = config_.signatory(id);
    const bool may_vote = kind != StatementKind::prepare || id != config_.primary_of(vote.view);
    if (may_vote && votes.entries.size() < wanted && can_show(vote))
      votes.entries.push_back({id, show(vote).signature});
  }
  return votes;
}

}  // namespace breakwater::fuzz
