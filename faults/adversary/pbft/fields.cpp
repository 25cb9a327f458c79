// The fields of PBFT's messages that a rule can mutate.
#include <algorithm>

#include "faults/adversary/mutation.hpp"

namespace breakwater::adversary {

namespace {

// "digest" is that of the last batch in the O set.
MessagePtr mutate_new_view(const pbft::NewView& m, Statement s, Mutation& mutation, const ByzantineSigner& signer) {
  pbft::NewView::Body body = m.body;
  mutation.apply("checkpoint", s.sequence.value);
  mutation.apply("view_changes", body.view_changes);
  mutation.apply("pre_prepares", body.pre_prepares);
  const auto last = std::find_if(body.pre_prepares.rbegin(), body.pre_prepares.rend(),
                                 [](const SignedStatement& p) { return p.statement.digest != kNullDigest; });
  if (last != body.pre_prepares.rend()) {
    Statement proposal = last->statement;
    mutation.apply("digest", proposal.digest);
    *last = signer.sign(proposal.kind, proposal.view, proposal.sequence, proposal.digest);
  }
  return signer.new_view(s.view, s.sequence, std::move(body));
}

}  // namespace

MessagePtr mutate_pbft(const MessagePtr& message, Mutation& mutation, const ByzantineSigner& signer) {
  if (const auto* status = dynamic_cast<const pbft::Status*>(message.get())) {
    auto changed = std::make_shared<pbft::Status>(*status);
    mutation.apply("view", changed->view.value);
    mutation.apply("checkpoint", changed->stable_checkpoint.value);
    mutation.apply("decided", changed->decided.value);
    return changed;
  }
  const auto* m = dynamic_cast<const pbft::StatementMessage*>(message.get());
  if (m == nullptr) return message;
  Statement s = m->header.statement;
  mutation.apply("view", s.view.value);
  if (const auto* new_view = dynamic_cast<const pbft::NewView*>(m)) {
    return mutate_new_view(*new_view, s, mutation, signer);
  }
  if (const auto* view_change = dynamic_cast<const pbft::ViewChange*>(m)) {
    pbft::ViewChange::Body body = view_change->body;
    mutation.apply("checkpoint", s.sequence.value);
    mutation.apply("prepared", body.prepared);
    return signer.view_change(s.view, s.sequence, std::move(body));
  }
  mutation.apply("slot", s.sequence.value);
  mutation.apply("digest", s.digest);
  const auto sign = [&] { return signer.sign(s.kind, s.view, s.sequence, s.digest); };
  if (const auto* proposal = dynamic_cast<const pbft::PrePrepare*>(m)) {
    BatchPtr batch = proposal->batch;
    mutation.apply(batch);
    if (batch != proposal->batch) s.digest = batch == nullptr ? kNullDigest : batch->digest;
    return std::make_shared<pbft::PrePrepare>(sign(), batch);
  }
  // The liar cannot forge the primary's signature, so it carries the one that it has.
  if (const auto* prepare = dynamic_cast<const pbft::Prepare*>(m)) {
    return std::make_shared<pbft::Prepare>(sign(), prepare->primary, prepare->primary_signature);
  }
  if (m->kind() == pbft::MessageKind::commit) return std::make_shared<pbft::Commit>(sign());
  return m->kind() == pbft::MessageKind::checkpoint ? std::make_shared<pbft::Checkpoint>(sign()) : message;
}

}  // namespace breakwater::adversary
