// State-driven retransmission, because the transport may drop anything. Each replica reports what it has and lacks, and
// any peer that holds a missing part sends it. A lagging replica catches up from the archive of decided slots.
#include <algorithm>
#include <set>

#include "core/mutant.hpp"
#include "pbft/engine.hpp"
#include "pbft/limits.hpp"

namespace breakwater::pbft {

namespace {
std::size_t bytes_in(const BatchPtr& batch) { return batch == nullptr ? 0 : batch->encoded.size(); }
constexpr std::size_t kSlotVotesBytes = 4 * 1024;  // the cost of sending a slot's votes, in batch bytes
constexpr std::uint64_t kFetchAloneTicks = 1000;
bool resends_what_peers_lack() { return !mutant(Mutant::no_retransmission); }
bool forwards_messages_of_others() { return !mutant(Mutant::words_kept); }

}  // namespace

bool PbftEngine::busy() const {
  return detecting_rollback_ || view_changing_ || requests_.size() > 0 || delivered_ < highest_decided() ||
         next_sequence_ > delivered_.next() ||
         std::ranges::any_of(log_, [&](const auto& entry) { return entry.second.claimed && !entry.second.decided; });
}

void PbftEngine::tick_status() {
  const Slot* const next = find_slot(delivered_.next());
  if (next != nullptr && ticks_ == next->claimed_at + kProposalTicks && is_withheld(delivered_.next(), *next)) {
    next_status_tick_ = ticks_;  // everything waits for this proposal
  }
  if (ticks_ >= next_status_tick_) {
    send_status(std::nullopt);
    next_status_tick_ = ticks_ + (busy() ? config_.status_interval_ticks : config_.idle_status_interval_ticks);
  } else if (busy()) {
    next_status_tick_ = std::min(next_status_tick_, ticks_ + config_.status_interval_ticks);
  }
}

void PbftEngine::send_status(std::optional<ReplicaId> to) {
  auto status = std::make_shared<Status>(config_.self);
  status->view = view_;
  status->view_changing = view_changing_;
  status->fetching = fetching_.has_value();
  status->suspects_primary = !view_changing_ && monitor_.suspects_primary();
  status->stable_checkpoint = stable_;
  status->decided = delivered_;
  for (const auto& [n, slot] : log_) {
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
  send_now(std::move(status), to);
}

// Whether others vote on a proposal that has not arrived here. A lying primary may send a proposal to only some
// backups. Then neither set of backups can decide anything alone, or be sure that the primary lies. So backups share
// what they have.
bool PbftEngine::is_withheld(SequenceNumber n, const Slot& slot) const {
  return active() && !is_primary() && slot.claimed && !slot.pre_prepare && !slot.decided && n > delivered_ &&
         n <= delivered_.plus(max_open()) && ticks_ - slot.claimed_at >= kProposalTicks &&
         !mutant(Mutant::withheld_stays_so);
}

void PbftEngine::on_status(const Status& m) {
  Peer& peer = peers_[m.sender()];
  peer.heard = ticks_;
  peer.suspected = m.suspects_primary ? std::optional(m.view) : std::nullopt;
  peer.entered = m.view_changing ? std::nullopt : std::optional(m.view);
  if (detecting_rollback_) rollback_check_peers_.insert(m.sender());
  if (resends_what_peers_lack()) {
    retransmit_view_state(m);
    retransmit_checkpoints(m);
    retransmit_slots(m);
    retransmit_bodies(m);
    return_peer_statements(m);
  }

  // Catch-up: serve the archived slots that the peer lacks. Slots in flight are left to normal voting, unless the peer
  // made no progress since its last status.
  const bool stuck = peer.decided == m.decided;
  peer.decided = m.decided;
  // Slots would slow a fetch. But a liar can make a fetch last for hours, so after a while the peer gets both.
  if (m.fetching && !peer.fetches_since) peer.fetches_since = ticks_;
  if (m.decided >= stable_) peer.fetches_since.reset();
  const bool is_left_to_fetch = m.fetching && peer.fetches_since && ticks_ - *peer.fetches_since < kFetchAloneTicks;
  if (!is_left_to_fetch && m.decided >= config_.base && m.decided < executed_ &&
      (stuck || executed_.value - m.decided.value > far_behind_slots())) {
    const std::uint64_t last = std::min(executed_.value, m.decided.value + kMaxServedSlots);
    outbox_.ready().serve.push_back({m.sender(), m.decided.next(), SequenceNumber(last)});
  }
  leave_if_others_suspect();
}

void PbftEngine::retransmit_bodies(const Status& m) {
  std::set<Digest> wanted(m.wanted_batches.begin(), m.wanted_batches.end());
  std::size_t bytes = 0;
  for (auto entry = log_.begin(); entry != log_.end() && !wanted.empty(); ++entry) {
    for (const BatchPtr& body : entry->second.all_bodies()) {
      if (body == nullptr || wanted.erase(body->digest) == 0) continue;
      send_now(std::make_shared<BatchBody>(config_.self, body), m.sender());
      bytes += bytes_in(body);
      if (bytes >= kMaxServedBytes) return;
    }
  }
}

void PbftEngine::retransmit_view_state(const Status& m) {
  const bool behind = m.view < view_ || (m.view == view_ && m.view_changing);
  if (!view_changing_) {
    if (behind && new_view_ != nullptr) send_now(new_view_, m.sender());
    return;
  }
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

// Sends a peer in the same view the proposals, prepares and commits that it reports as missing. What left less than a
// round trip ago was still on its way when the peer made its report.
void PbftEngine::retransmit_slots(const Status& m) {
  if (m.view != view_ || m.view_changing || !active()) return;
  const std::uint64_t horizon = m.stable_checkpoint.value + config_.log_window;
  const auto is_overdue = [&](std::uint64_t sent) { return ticks_ - sent >= round_trip_ticks(); };
  std::size_t bytes = 0;
  for (const auto& [n, slot] : log_) {
    if (n <= m.decided || n.value > horizon || !is_overdue(slot.accepted_at)) continue;
    if (bytes >= kMaxServedBytes) return;  // lowest slots first: the peer is waiting for those
    const auto entry = std::ranges::lower_bound(m.slots, n, {}, &Status::Slot::sequence);
    const std::uint8_t has = entry != m.slots.end() && entry->sequence == n ? entry->has : std::uint8_t{0};
    if (has & Status::kDecided) continue;
    if (!(has & Status::kHasPrePrepare) && is_primary() && slot.pre_prepare && slot.batch != nullptr) {
      send_proposal(std::make_shared<PrePrepare>(*slot.pre_prepare, slot.batch), m.sender());
      bytes += bytes_in(slot.batch);
    }
    const bool lacks_prepares = !(has & Status::kPrepared), is_commit_overdue = is_overdue(slot.committed_at);
    if (lacks_prepares || is_commit_overdue) bytes += kSlotVotesBytes;
    if (lacks_prepares && slot.own_prepare != nullptr) send_now(slot.own_prepare, m.sender());
    if (!is_commit_overdue) continue;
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

// A proposal that is known only from a vote gets its body when its turn has come. Otherwise two liars could use votes
// to bypass the limit on the bytes of early proposals.
bool PbftEngine::wants_body(SequenceNumber n, const Slot& slot, const Batch& batch) const {
  const SignedStatement* const lacking = slot.without_body();
  return lacking != nullptr && lacking->statement.digest == batch.digest && (slot.pre_prepare || may_vote_on(n));
}

void PbftEngine::on_batch_body(const BatchBody& m) {
  for (auto& [n, slot] : log_) {
    if (!slot.pre_prepare || !wants_body(n, slot, *m.batch)) continue;
    const SignedStatement pre_prepare = *slot.pre_prepare;
    // Accept the adopted proposal again, now with its body.
    slot.pre_prepare.reset();
    accept_pre_prepare(slot, pre_prepare, m.batch);
    check_decided(slot);
  }
}

// A commit certificate of any view decides its slot, even during a view change. A signed view-change stays as it is.
void PbftEngine::on_decided_slot(const DecidedSlot& m) {
  request_clock_.got_decided_slot();
  const SequenceNumber before = delivered_;
  decide(m.commits, m.batch);
  // The sender may have more slots. Ask as soon as the last slot of its answer is delivered.
  if (delivered_ > before && delivered_.value % kMaxServedSlots == 0) send_status(m.sender());
}

}  // namespace breakwater::pbft
