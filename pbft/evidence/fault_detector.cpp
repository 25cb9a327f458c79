// Finds, keeps and spreads evidence against Byzantine replicas, and notes when the current primary is one of them.
#include "pbft/evidence/fault_detector.hpp"

#include <algorithm>

#include "pbft/validation.hpp"

namespace breakwater::pbft {

// --- two statements

void FaultDetector::report(const SignedStatement& a, const SignedStatement& b, ByteView view_change_body) {
  const std::optional<Evidence> evidence = contradiction(a, b, view_change_body);
  if (!evidence) return;

  const bool is_new = keep(*evidence);
  if (is_new)
    outbox_.send_now(std::make_shared<Proof>(config_.self, evidence->first, *evidence->second, evidence->body), {});
  blame(evidence->accused(), evidence->view(), is_new ? PrimaryFault::proved : PrimaryFault::suspected);
}

void FaultDetector::report_against_votes(const Slot& slot, const StatementMessage& vote) {
  for (const Slot::Votes* votes : {&slot.prepares, &slot.commits}) {
    if (const auto held = votes->find(vote.sender()); held != votes->end()) report(held->second, vote.header);
  }
}

// The certificates are compared here first, so that the full check, which decodes the body again, runs once per piece
// of evidence and not once per slot.
void FaultDetector::report_hidden_certificates(const ViewChange& m) {
  for (const auto& [n, slot] : log_.slots()) {
    const auto commit = slot.commits.find(m.sender());
    if (commit == slot.commits.end() || n <= m.sequence() || keeps_promise(m.body, commit->second.statement)) continue;
    if (!is_known(EvidenceKind::hidden_prepared, commit->second)) report(commit->second, m.header, m.encoded_body);
  }
}

std::optional<RejectReason> FaultDetector::refusal(const Proof& m) const {
  const std::optional<Evidence> evidence = contradiction(m.first, m.second, m.body);
  if (!evidence || !config_.knows(evidence->signer())) return RejectReason::bad_evidence;
  if (is_known(evidence->kind, evidence->first)) return RejectReason::known_evidence;
  return std::nullopt;
}

// --- one message

// A fault that is not provable is no evidence for others. But the channel tells this replica who sent the bad message,
// so if the sender is the primary, this replica suspects it.
void FaultDetector::on_fault(const Fault& fault) {
  if (fault.is_provable) return report_invalid(fault.message);
  if (const auto* m = dynamic_cast<const StatementMessage*>(fault.message.get()))
    blame(m->sender(), m->view(), PrimaryFault::suspected);
}

// The message is passed on unchanged, so that every correct replica convicts from the same bytes.
void FaultDetector::report_invalid(const MessagePtr& message) {
  const bool is_new_view = message->kind() == MessageKind::new_view;
  const RejectReason bad_body = is_new_view ? RejectReason::bad_new_view : RejectReason::bad_view_change;
  outbox_.reject(is_sound(*message, config_) ? RejectReason::bad_nested_signature : bad_body, *message);

  const auto m = std::dynamic_pointer_cast<const StatementMessage>(message);
  if (m == nullptr || m->sender() == config_.self || !config_.knows(m->header.statement.signer)) return;
  if (const auto* proposal = dynamic_cast<const PrePrepare*>(m.get())) report_forged_request(*proposal);
  if (const auto* view_change = dynamic_cast<const ViewChange*>(m.get()))
    report_bad_body(EvidenceKind::bad_view_change, m, view_change->encoded_body);
  if (const auto* new_view = dynamic_cast<const NewView*>(m.get()))
    report_bad_body(EvidenceKind::bad_new_view, m, new_view->encoded_body);
}

// After view 0, the evidence needs the new-view, to show that the primary chose this batch itself.
void FaultDetector::report_forged_request(const PrePrepare& m) {
  // Only suspect the primary: peers may refuse the proposal unchecked, and this replica must not leave the view alone.
  blame(m.sender(), m.view(), PrimaryFault::suspected);
  const NewViewPtr new_view = deferred_.new_view_of(m.header);
  deferred_.forget(m.header);

  Evidence evidence{EvidenceKind::forged_request, m.header, std::nullopt, m.batch->encoded};
  if (m.view() > ViewNumber(0)) {
    if (new_view == nullptr || !is_free_to_propose(*new_view, m.header.statement)) return;
    evidence.new_view = encode_transcript(*new_view);
  }
  if (keep(evidence)) outbox_.send_now(std::make_shared<PrePrepare>(m.header, m.batch), {});
}

void FaultDetector::report_bad_body(EvidenceKind kind, const std::shared_ptr<const StatementMessage>& m,
                                    const Bytes& body) {
  in_view_.bad_bodies.insert(m->sender());
  if (!keep({kind, m->header, std::nullopt, body})) return blame(m->sender(), m->view(), PrimaryFault::suspected);

  outbox_.send_now(m, {});
  blame(m->sender(), m->view(),
        kind == EvidenceKind::bad_new_view ? PrimaryFault::unusable_new_view : PrimaryFault::proved);
}

// --- consequences

// Returns true if the evidence was new and there was capacity for it.
bool FaultDetector::keep(const Evidence& evidence) {
  if (evidence.accused() == config_.self) return false;  // a correct replica has nothing to convict itself of
  if (!pool_.add(evidence)) return false;

  Bytes key = evidence_key(evidence);
  Bytes bytes = encode(evidence);
  outbox_.put(Table::evidence, key, bytes);
  outbox_.ready().evidence.push_back(
      {evidence.accused(), std::string(name_of(evidence.kind)), std::move(key), std::move(bytes)});
  return true;
}

// Before a view has begun, only an unusable new-view counts against its primary; a peer may hold a valid new-view.
void FaultDetector::blame(ReplicaId accused, ViewNumber view, PrimaryFault fault) {
  if (view != view_.number() || accused != view_.primary() || accused == config_.self) return;
  if (view_.is_changing() && fault != PrimaryFault::unusable_new_view) return;
  in_view_.primary_fault = std::max(in_view_.primary_fault, fault);
}

// A record that convicts nobody is useless, but it is no reason to refuse to start.
void FaultDetector::restore(ByteView record) {
  const std::optional<Evidence> evidence = decode_evidence(record);
  const bool is_of_member = evidence && config_.knows(evidence->signer());
  if (evidence && evidence->first.statement.cluster != config_.cluster) {
    if (is_of_member) pool_.inherit(*evidence);
    return;
  }
  if (is_of_member) pool_.restore(*evidence);
  else outbox_.reject(RejectReason::bad_evidence);
}

}  // namespace breakwater::pbft
