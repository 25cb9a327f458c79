// Answers a peer's status message by resending the votes, proposals and certificates that the peer lacks.
#include "pbft/liveness/retransmitter.hpp"

#include <algorithm>
#include <set>

#include "core/mutant.hpp"
#include "pbft/state/removed_rules.hpp"

namespace breakwater::pbft {

namespace {

constexpr std::size_t kStatusCost = 8 * 1024, kVoteCost = 1024;  // processor time, as an equivalent in bytes sent

std::size_t cost_of_sending(const Message& m) {
  const auto bytes_in = [](const BatchPtr& batch) { return batch == nullptr ? 0 : batch->encoded.size(); };
  switch (m.kind()) {
    case MessageKind::pre_prepare: return kVoteCost + bytes_in(static_cast<const PrePrepare&>(m).batch);
    case MessageKind::batch_body: return kVoteCost + bytes_in(static_cast<const BatchBody&>(m).batch);
    case MessageKind::view_change: return kVoteCost + static_cast<const ViewChange&>(m).encoded_body.size();
    case MessageKind::new_view: return kVoteCost + static_cast<const NewView&>(m).encoded_body.size();
    default: return kVoteCost;
  }
}

}  // namespace

void Retransmitter::on_status(const Status& m, bool has_come_back) {
  const ReplicaId peer = m.sender();
  Sent& sent = sent_[peer];
  if (has_come_back && !fault_detector_.evidence().contradictions().empty())
    sent.before_return = statuses_.last_number();

  if (quota_.allows(peer) && !mutant(Mutant::no_retransmission)) {
    quota_.charge(peer, kStatusCost);
    const std::size_t messages_before = outbox_.ready().send.size();
    resend_view_changes(m, sent);
    if (m.echo > sent.before_retransmission) {
      resend_checkpoints(m);
      resend_slots(m);
    }
    if (outbox_.ready().send.size() > messages_before) {
      sent.before_retransmission = statuses_.last_number();
      if (!m.fetching) statuses_.send_soon(peer);
    }

    for (MessagePtr& statement : rollback_.statements_to_return(m)) send(std::move(statement), peer);
    resend_evidence(m, sent);
    if (m.window > 0) donate(m);
  }
  if (m.window > 0) statuses_.send(peer);  // a status marks the end of a donor's answer
}

void Retransmitter::resend_view_changes(const Status& m, Sent& sent) {
  if (!view_.is_changing()) return;
  const ViewNumber view = view_.number();
  // The new primary may have ignored our view-change if it came early. So resend ours once, even if nothing seems lost.
  const bool is_new_primary = m.view == view && m.sender() == view_.primary();
  const bool is_urgent = is_new_primary && std::exchange(sent.view_change_repeated, view) < view;
  if (!is_urgent && (m.echo < statuses_.first_in_view() || m.echo <= sent.before_retransmission)) return;

  const auto lacks = [&](ReplicaId signer) {
    return m.view < view || (m.view == view && std::ranges::count(m.view_changes, signer) == 0);
  };
  const ViewChangePtr own = view_change_log_.checked_for(config_.self, view);
  if (own != nullptr && lacks(config_.self)) send(own, m.sender());

  // A peer in an earlier view gets the view-change headers that may have moved this replica to its later view.
  for (const auto& [signer, record] : view_change_log_.records()) {
    if (m.view < view && record.highest.statement.view > m.view)
      forward(std::make_shared<ViewChangeHeader>(record.highest), m.sender());
  }

  // Forward others' view-changes only if the new-view is late. They are long, and usually already on their way.
  if (!is_new_primary || !pacemaker_.is_new_view_late()) return;
  for (const ViewChangePtr& held : view_change_log_.all_checked_for(view)) {
    if (lacks(held->sender())) forward(held, m.sender());
  }
}

// A peer that has not reached the stable checkpoint gets the slots first, if the archive has them: with only the
// checkpoint votes, it would fetch the state instead. If the slots are gone, or the peer is fetching a state, it needs
// a quorum's votes. It gets the whole certificate, because a Byzantine voter may send the peer nothing.
void Retransmitter::resend_checkpoints(const Status& m) {
  const SequenceNumber stable = log_.low_watermark();
  const bool needs_no_slots = m.decided >= stable || m.decided.next() < archive_.first_served() || m.fetching;
  if (log_.stable_certificate() && m.stable_checkpoint < stable && needs_no_slots)
    send(std::make_shared<StableCheckpoint>(config_.self, *log_.stable_certificate()), m.sender());

  if (mode_.needs_repair()) return;
  for (const auto& [n, vote] : own_checkpoints_.votes()) {
    if (n > m.stable_checkpoint && is_signed(vote)) send(std::make_shared<Checkpoint>(vote), m.sender());
  }
}

// Sends a peer in the same view the proposals, prepares and commits that it has lost.
void Retransmitter::resend_slots(const Status& m) {
  if (view_.refusal(m.view) || m.view_changing || mode_.needs_repair()) return;
  const ReplicaId peer = m.sender();
  const SequenceNumber its_high_watermark = m.stable_checkpoint.plus(config_.log_window);

  for (auto it = log_.slots().upper_bound(m.decided); it != log_.slots().end() && it->first <= its_high_watermark;
       ++it) {
    const auto& [n, slot] = *it;
    const auto entry = std::ranges::lower_bound(m.slots, n, {}, &Status::Slot::sequence);
    const std::uint8_t has = entry != m.slots.end() && entry->sequence == n ? entry->has : std::uint8_t{0};
    const StatusExchange::SlotMarks marks = statuses_.marks_of(n);
    if ((has & Status::kDecided) || m.echo < marks.after_prepare) continue;

    if (!(has & Status::kHasPrePrepare)) {
      // Skip executed slots, which the peer gets by catch-up, and slots too far ahead for the peer to vote on yet.
      if (n <= decisions_.executed() || n > m.decided.plus(clock_.max_open_slots())) continue;
      if (view_.is_primary() && slot.batch != nullptr)
        send(std::make_shared<PrePrepare>(*slot.pre_prepare, slot.batch), peer);
    }
    const bool lacks_prepares = !(has & Status::kPrepared);
    if (lacks_prepares && slot.own_prepare != nullptr) send(slot.own_prepare, peer);
    if (m.echo < marks.after_commit || slot.own_commit == nullptr) continue;

    const auto& [proposal, prepares] = *slot.prepared;
    for (const Certificate::Entry& vote : prepares.entries) {
      if (lacks_prepares)
        forward(std::make_shared<Prepare>(prepares.signed_by(vote), proposal.statement.signer, proposal.signature),
                peer);
    }
    if (has_commit_phase()) send(slot.own_commit, peer);
  }
}

// A peer that was unreachable may have missed evidence. Resend it once the peer confirms a newer status (Status::echo).
void Retransmitter::resend_evidence(const Status& m, Sent& sent) {
  if (!sent.before_return || m.echo <= *sent.before_return) return;
  sent.before_return.reset();
  for (const auto& [accused, evidence] : fault_detector_.evidence().contradictions()) {
    if (accused != m.sender())
      send(std::make_shared<Proof>(config_.self, evidence.first, *evidence.second, Bytes{}), m.sender());
  }
}

// Acts as the donor of a peer whose status asks for data: sends the new-view, slots and batches that the peer lacks.
void Retransmitter::donate(const Status& m) {
  const bool lacks_view = m.view < view_.number() || (m.view == view_.number() && m.view_changing);
  if (lacks_view && view_.new_view() != nullptr) send(view_.new_view(), m.sender());

  const std::uint32_t window = std::min(m.window, kMaxWindowBytes);
  const SequenceNumber executed = decisions_.executed();
  const bool has_slots =
      m.decided >= config_.base && m.decided < executed && m.decided.next() >= archive_.first_served();
  if (has_slots) {
    outbox_.ready().serve.push_back(
        {.to = m.sender(), .first = m.decided.next(), .last = executed, .window = window, .is_charged = true});
    quota_.charge(m.sender(), std::size_t{2} * window);  // a slot is checked and decoded before it is sent
  }

  std::set<Digest> wanted(m.wanted_batches.begin(), m.wanted_batches.end());
  std::size_t bytes = 0;
  for (auto it = log_.slots().begin(); it != log_.slots().end() && !wanted.empty() && bytes < window; ++it) {
    if (has_slots && it->first > m.decided && it->first <= executed) continue;  // the archived slot includes its batch
    for (const BatchPtr& body : it->second.all_bodies()) {
      if (body == nullptr || wanted.erase(body->digest) == 0) continue;
      send(std::make_shared<BatchBody>(config_.self, body), m.sender());
      bytes += body->encoded.size();
    }
  }
}

// Passes on a third replica's message. A Byzantine replica may send a message to everyone except the primary. The
// primary could then not continue, and would be blamed.
void Retransmitter::forward(MessagePtr message, ReplicaId to) {
  const bool is_of_third = message->sender() != to && message->sender() != config_.self;
  if (is_of_third && !mutant(Mutant::votes_not_forwarded)) send(std::move(message), to);
}

// Every message waits for the last transaction, because it may carry a statement of this replica that is not durable.
void Retransmitter::send(MessagePtr message, ReplicaId to) {
  quota_.charge(to, cost_of_sending(*message));
  outbox_.send_after_persist(std::move(message), to);
}

}  // namespace breakwater::pbft
