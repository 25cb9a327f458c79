// Finding, keeping and spreading evidence, and leaving the view of a convicted primary.
#include <algorithm>

#include "pbft/engine.hpp"
#include "pbft/validation.hpp"

namespace breakwater::pbft {

// Both statements are authentic. Keeps and spreads the contradiction, if there is one.
void PbftEngine::check_contradiction(const SignedStatement& a, const SignedStatement& b, ByteView view_change_body) {
  const std::optional<Evidence> evidence = contradiction(a, b, view_change_body);
  if (!evidence) return;
  const bool is_new = keep_evidence(*evidence);
  if (is_new) send_now(std::make_shared<Proof>(config_.self, evidence->first, *evidence->second, evidence->body));
  leave_view_of(evidence->accused(), evidence->view(), is_new);
}

// Looks for commits by `m`'s sender whose prepared certificate is missing from `m`. The certificates are compared here
// first, so that the full check, which decodes the body again, runs once per piece of evidence and not once per slot.
void PbftEngine::check_hidden_prepared(const ViewChange& m) {
  for (const auto& [n, slot] : log_) {
    const auto commit = slot.commits.find(m.sender());
    if (commit == slot.commits.end() || n <= m.sequence()) continue;
    const auto carried = std::ranges::find(m.body.prepared, n, &PreparedCertificate::sequence);
    const bool is_shown = carried != m.body.prepared.end() && carried->view() >= commit->second.statement.view;
    if (is_shown || evidence_.is_known(EvidenceKind::hidden_prepared, commit->second)) continue;
    check_contradiction(commit->second, m.header, m.encoded_body);
  }
}

// Returns true if the evidence was new and there was capacity for it.
bool PbftEngine::keep_evidence(const Evidence& evidence) {
  if (evidence.accused() == config_.self) return false;  // a correct replica has nothing to convict itself of
  if (evidence.kind == EvidenceKind::bad_view_change || evidence.kind == EvidenceKind::bad_new_view)
    term_.bad_bodies.insert(evidence.accused());
  if (!evidence_.add(evidence)) return false;
  Bytes key = evidence_key(evidence);
  Bytes bytes = encode(evidence);
  outbox_.put(Table::evidence, key, bytes);
  outbox_.ready().evidence.push_back(
      {evidence.accused(), std::string(name_of(evidence.kind)), std::move(key), std::move(bytes)});
  return true;
}

// Proof that the current primary lies ends its view at once, without a timer, because all replicas get the proof. A lie
// that cannot be proved to others counts as an ordinary suspicion.
void PbftEngine::leave_view_of(ReplicaId accused, ViewNumber view, bool evidence_was_sent) {
  if (view != view_ || view_changing_ || config_.primary_of(view_) != accused || accused == config_.self) return;
  term_.saw_primary_fault = true;
  if (evidence_was_sent) return leave_view_unless_silent(ViewChangeReason::primary_lies);
  leave_if_others_complain();
}

// If the fault is not provable, the channel shows that the primary sent this message, at least to this replica. No
// correct primary does that, but the message is not evidence. If it is a new-view, another replica may have received a
// valid one and will pass it on.
void PbftEngine::on_fault(Verified<Fault> fault) {
  if (fault->is_provable) return convict(fault->message);
  const auto* m = dynamic_cast<const StatementMessage*>(fault->message.get());
  if (m != nullptr) leave_view_of(m->sender(), m->view(), false);
}

void PbftEngine::on_proof(const Proof& m) { check_contradiction(m.first, m.second, m.body); }

// The outer signature is valid, but a signature inside the signed body is not: the sender signed a lie. The message is
// passed on unchanged, so that every correct replica convicts from the same bytes.
void PbftEngine::convict(MessagePtr message) {
  const auto m = std::dynamic_pointer_cast<const StatementMessage>(message);
  RejectReason reason = RejectReason::bad_nested_signature;
  if (!is_sound(*message, config_)) {
    const bool is_new_view = m != nullptr && m->kind() == MessageKind::new_view;
    reason = is_new_view ? RejectReason::bad_new_view : RejectReason::bad_view_change;
  }
  outbox_.set_input(message);
  reject(reason, *message);
  outbox_.set_input(nullptr);
  if (m == nullptr || m->sender() == config_.self || !config_.knows(m->header.statement.signer)) return;
  Evidence evidence{EvidenceKind::forged_request, m->header, std::nullopt, {}};
  bool accepted_unverified =
      false;  // then the others may have forgotten the proposal, and this replica must not leave alone
  if (const auto* pre_prepare = dynamic_cast<const PrePrepare*>(m.get())) {
    evidence.body = pre_prepare->batch->encoded;
    message = std::make_shared<PrePrepare>(m->header, pre_prepare->batch);
    const auto kept = deferred_verification_.new_view_of(m->header);
    accepted_unverified = kept || was_accepted_unverified(m->header);
    deferred_verification_.forget(m->header);
    if (m->view() > ViewNumber(0)) {
      const std::shared_ptr<const NewView> begun = kept.value_or(new_view_);
      const bool is_its_own = begun != nullptr && is_free_to_propose(*begun, m->header.statement);
      if (!is_its_own) return leave_view_of(m->sender(), m->view(), false);
      evidence.new_view = encode_transcript(*begun);
    }
  } else if (const auto* view_change = dynamic_cast<const ViewChange*>(m.get())) {
    evidence.kind = EvidenceKind::bad_view_change;
    evidence.body = view_change->encoded_body;
  } else if (const auto* new_view = dynamic_cast<const NewView*>(m.get())) {
    evidence.kind = EvidenceKind::bad_new_view;
    evidence.body = new_view->encoded_body;
  } else {
    return;
  }
  const bool is_new = keep_evidence(evidence);
  if (is_new) send_now(message);
  if (m->kind() != MessageKind::new_view) return leave_view_of(m->sender(), m->view(), is_new && !accepted_unverified);
  if (is_new) skip_view_of(*m);
}

// No correct replica can follow this new-view, so move on to the next primary at once.
void PbftEngine::skip_view_of(const StatementMessage& bad_new_view) {
  if (bad_new_view.view() != view_ || bad_new_view.sender() == config_.self) return;
  leave_view_unless_silent(ViewChangeReason::unusable_new_view);
}

}  // namespace breakwater::pbft
