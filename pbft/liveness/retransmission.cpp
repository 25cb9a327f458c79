// State-driven retransmission, because the transport may drop anything. Each replica reports what it has and lacks, and
// each peer sends its own votes again. A report echoes the last status of that peer, so the peer can tell what is lost
// from what is still under way. Large things come from one donor only (catch_up.cpp).
#include <algorithm>

#include "core/mutant.hpp"
#include "pbft/engine.hpp"
#include "pbft/limits.hpp"

namespace breakwater::pbft {

namespace {
constexpr std::size_t kStatusCost = 8 * 1024, kVoteCost = 1024;  // of the processor, in bytes of a batch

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

bool resends_what_peers_lack() { return !mutant(Mutant::no_retransmission); }
bool forwards_messages_of_others() { return !mutant(Mutant::votes_not_forwarded); }

}  // namespace

bool PbftEngine::busy() const {
  if (fetching_ && !detecting_rollback_) return false;  // no peer can help it with votes
  return detecting_rollback_ || view_changing_ || requests_.size() > 0 || delivered_ < highest_decided() ||
         next_sequence_ > delivered_.next() ||
         std::ranges::any_of(log_, [&](const auto& entry) { return entry.second.claimed && !entry.second.decided; });
}

void PbftEngine::tick_status() {
  quota_.tick();
  tick_catch_up();
  if (ticks_ >= next_status_tick_) {
    send_status(std::nullopt);
    next_status_tick_ = ticks_ + (busy() ? config_.status_interval_ticks : config_.idle_status_interval_ticks);
  } else if (busy()) {
    next_status_tick_ = std::min(next_status_tick_, ticks_ + config_.status_interval_ticks);
  }
  for (const auto& [id, exchange] : exchanges_) {
    if (exchange.is_status_due && ticks_ >= exchange.sent_at + config_.status_interval_ticks) send_status(id);
  }
}

// A status waits for the last transaction, so that it never overtakes a vote.
void PbftEngine::send_status(std::optional<ReplicaId> to, bool asks_donor) {
  auto status = std::make_shared<Status>(config_.self);
  status->view = view_;
  status->view_changing = view_changing_;
  status->fetching = fetching_.has_value();
  fill_rotation_fields(*status);
  status->stable_checkpoint = stable_;
  status->decided = delivered_;
  status->number = ++statuses_;
  if (asks_donor) status->window = pull_.ask(*to, statuses_);
  if (first_status_in_.first != view_) first_status_in_ = {view_, statuses_};
  for (auto& [n, slot] : log_) {
    if (slot.has_body()) slot.status_after_prepare = std::min(slot.status_after_prepare, statuses_);
    if (slot.own_commit != nullptr) slot.status_after_commit = std::min(slot.status_after_commit, statuses_);
    if (n <= delivered_) continue;
    const auto has = static_cast<std::uint8_t>((slot.has_body() ? Status::kHasPrePrepare : 0) |
                                               (slot.prepared_in(view_) ? Status::kPrepared : 0) |
                                               (slot.decided ? Status::kDecided : 0));
    status->slots.push_back({n, has});
  }
  for (const auto& [n, slot] : log_) {
    const SignedStatement* const lacking = slot.without_body();
    if (lacking != nullptr && (slot.pre_prepare || is_withheld(n, slot))) {
      status->wanted_batches.push_back(lacking->statement.digest);
    }
  }
  for (const auto& [signer, view_change] : view_changes_) {
    if (view_change->view() == view_) status->view_changes.push_back(signer);
  }
  for (const ReplicaId id : config_.quorums.ids()) {
    if (id == config_.self || to.value_or(id) != id) continue;
    Exchange& exchange = exchanges_[id];
    exchange.sent = statuses_;
    exchange.sent_at = ticks_;
    exchange.is_status_due = false;
    status->echo = exchange.received;
    outbox_.send_after_persist(std::make_shared<Status>(*status), id);
  }
}

void PbftEngine::on_status(const Status& m) {
  Exchange& exchange = exchanges_[m.sender()];
  const bool has_restarted = exchange.received == 0 || m.number < exchange.received;  // either of the two
  if ((has_restarted || !is_heard(m.sender())) && !evidence_.contradictions().empty())
    exchange.before_return = statuses_;
  Peer& peer = peers_[m.sender()];
  peer.heard = ticks_;
  peer.view = m.view;
  record_rotation_fields(m);
  retract_view_change(m);
  peer.entered = m.view_changing ? std::nullopt : std::optional(m.view);
  if (detecting_rollback_) rollback_check_peers_.insert(m.sender());
  peer.decided = m.decided;
  exchange.received = m.number;
  pull_.answered(m.sender(), m.echo);
  // The peer's echo of the next status will tell what is lost.
  const bool lags = m.decided < delivered_ || m.view < view_ || m.stable_checkpoint < stable_;
  exchange.is_status_due |= m.echo == 0 || (lags && !m.fetching && m.echo >= exchange.sent);

  const std::vector<Outbound>& sent = outbox_.ready().send;
  const std::size_t before = sent.size();
  if (quota_.allows(m.sender()) && resends_what_peers_lack()) {
    retransmit_view_state(m);
    if (m.echo > exchange.before_retransmission) {
      retransmit_checkpoints(m);
      retransmit_slots(m);
    }
    if (sent.size() > before) {
      exchange.before_retransmission = statuses_;
      exchange.is_status_due |= !m.fetching;
    }
    return_peer_statements(m);
    retransmit_evidence(m);
    if (m.window > 0) donate(m);
    quota_.charge(m.sender(), kStatusCost);
    for (std::size_t i = before; i < sent.size(); ++i) quota_.charge(m.sender(), cost_of_sending(*sent[i].message));
  }
  if (m.window > 0) send_status(m.sender());
  leave_if_others_complain();
}

void PbftEngine::retransmit_view_state(const Status& m) {
  if (!view_changing_) return;
  // The new primary may have ignored a view-change that came before its own. It need not wait for an echo.
  Exchange& exchange = exchanges_[m.sender()];
  const bool is_urgent = m.view == view_ && m.sender() == config_.primary_of(view_) &&
                         std::exchange(exchange.view_change_repeated, view_) < view_;
  const std::uint64_t first_status = first_status_in_.first == view_ ? first_status_in_.second : UINT64_MAX;
  if (!is_urgent && (m.echo < first_status || m.echo <= exchange.before_retransmission)) return;
  const auto lacks = [&](ReplicaId asker) {
    return m.view < view_ || (m.view == view_ && std::ranges::find(m.view_changes, asker) == m.view_changes.end());
  };
  const auto own = view_changes_.find(config_.self);
  if (own != view_changes_.end() && lacks(config_.self)) send_now(own->second, m.sender());
  const SignedStatement* const resignation = m.view < view_ && !m.view_changing ? resignation_from(m.view) : nullptr;
  if (resignation != nullptr) pass_on(std::make_shared<ViewChangeHeader>(*resignation), m.sender());
  // Other replicas' view-changes are long, and are usually already on their way to the new primary.
  if (m.view != view_ || m.sender() != config_.primary_of(view_) || !is_new_view_late()) return;
  for (const auto& [asker, view_change] : view_changes_) {
    if (view_change->view() == view_ && lacks(asker)) pass_on(view_change, m.sender());
  }
}

// A peer that was away has missed the evidence. Its echo shows that messages reach it again.
void PbftEngine::retransmit_evidence(const Status& m) {
  std::optional<std::uint64_t>& before_return = exchanges_[m.sender()].before_return;
  if (!before_return || m.echo <= *before_return) return;
  before_return.reset();
  for (const auto& [accused, evidence] : evidence_.contradictions()) {
    if (accused != m.sender())
      send_now(std::make_shared<Proof>(config_.self, evidence.first, *evidence.second, Bytes{}), m.sender());
  }
}

// Whether a quarter of the new-view timeout has passed.
bool PbftEngine::is_new_view_late() const {
  return new_view_deadline_ && *new_view_deadline_ <= ticks_ + timeout_ticks() * 3 / 4;
}

void PbftEngine::retransmit_checkpoints(const Status& m) {
  // A peer that has not reached the stable checkpoint gets the slots first, if the archive has them. With only the
  // votes, it would fetch the state instead. If the slots are gone, or the peer is already fetching a state, it needs
  // the votes of a quorum. Send the whole certificate, because one voter may be a liar that sends the peer nothing.
  const bool needs_no_slots = m.decided >= stable_ || m.decided.next() < archived_from_ || m.fetching;
  if (stable_certificate_ && m.stable_checkpoint < stable_ && needs_no_slots) {
    send_now(std::make_shared<StableCheckpoint>(config_.self, *stable_certificate_), m.sender());
  }
  for (const auto& [n, vote] : own_checkpoints_) {
    if (n > m.stable_checkpoint && !quarantined_ && is_signed(vote))
      send_now(std::make_shared<Checkpoint>(vote), m.sender());
  }
}

// Sends a peer in the same view the proposals, prepares and commits that it has lost.
void PbftEngine::retransmit_slots(const Status& m) {
  if (m.view != view_ || m.view_changing || !active()) return;
  const SequenceNumber peer_high_watermark = m.stable_checkpoint.plus(config_.log_window);
  for (auto it = log_.upper_bound(m.decided); it != log_.end() && it->first <= peer_high_watermark; ++it) {
    const auto& [n, slot] = *it;
    const auto entry = std::ranges::lower_bound(m.slots, n, {}, &Status::Slot::sequence);
    const std::uint8_t has = entry != m.slots.end() && entry->sequence == n ? entry->has : std::uint8_t{0};
    if ((has & Status::kDecided) || m.echo < slot.status_after_prepare) continue;
    if (!(has & Status::kHasPrePrepare)) {
      // The peer gets an executed slot from its donor. A later proposal may be there already, and wait for its turn.
      if (n <= executed_ || n > m.decided.plus(max_open())) continue;
      if (is_primary() && slot.pre_prepare && slot.batch != nullptr)
        send_proposal(std::make_shared<PrePrepare>(*slot.pre_prepare, slot.batch), m.sender());
    }
    const bool lacks_prepares = !(has & Status::kPrepared);
    if (lacks_prepares && slot.own_prepare != nullptr) send_now(slot.own_prepare, m.sender());
    if (m.echo < slot.status_after_commit) continue;
    if (lacks_prepares && slot.prepared_in(view_)) forward_prepares(*slot.prepared, m.sender());
    if (slot.own_commit != nullptr) send_now(slot.own_commit, m.sender());
  }
}

void PbftEngine::forward_prepares(const PreparedCertificate& prepared, ReplicaId to) {
  const SignedStatement& answered = prepared.pre_prepare;
  for (const Certificate::Entry& entry : prepared.prepares.entries) {
    const SignedStatement vote = prepared.prepares.signed_by(entry);
    pass_on(std::make_shared<Prepare>(vote, answered.statement.signer, answered.signature), to);
  }
}

// Passes on a third replica's message. A liar may send a message to everyone except the primary. The primary could then
// not continue, and would be blamed.
void PbftEngine::pass_on(MessagePtr message, ReplicaId to) {
  const bool is_of_third = message->sender() != to && message->sender() != config_.self;
  if (is_of_third && forwards_messages_of_others()) send_now(std::move(message), to);
}

}  // namespace breakwater::pbft
