// State-driven retransmission: each replica tells what it has and lacks, and whoever holds the missing part sends it
// (the transport may drop anything). Catch-up of a lagging replica from the archive of decided slots.
#include <algorithm>
#include <set>

#include "pbft/engine.hpp"
#include "pbft/limits.hpp"
#include "replication/mutant.hpp"

namespace breakwater::pbft {

namespace {
std::size_t bytes_in(const BatchPtr& batch) { return batch == nullptr ? 0 : batch->encoded.size(); }
constexpr std::size_t kSlotVotesBytes = 4 * 1024;  // what a slot's votes cost to send, against a batch
bool resends_what_peers_lack() { return !mutant(Mutant::no_retransmission); }
bool passes_on_words_of_others() { return !mutant(Mutant::words_kept); }

}  // namespace

bool PbftEngine::busy() const {
  return recollects_ || view_changing_ || requests_.size() > 0 || delivered_ < highest_decided() ||
         next_sequence_ > delivered_.next() ||
         std::ranges::any_of(log_, [&](const auto& entry) { return entry.second.claimed && !entry.second.decided; });
}

void PbftEngine::tick_status() {
  const Slot* const next = find_slot(delivered_.next());
  if (next != nullptr && ticks_ == next->claimed_at + kProposalTicks && is_withheld(delivered_.next(), *next)) {
    next_status_tick_ = ticks_;  // everything waits for it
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
  status->doubts = !view_changing_ && judge_.doubts();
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

// Others vote on a proposal that does not come. A lying primary may tell some backups and not the others: then neither
// of them alone could decide anything, or be sure that it lies. So they give each other what they have.
bool PbftEngine::is_withheld(SequenceNumber n, const Slot& slot) const {
  return active() && !is_primary() && slot.claimed && !slot.pre_prepare && !slot.decided && n > delivered_ &&
         n <= delivered_.plus(config_.pipeline) && ticks_ - slot.claimed_at >= kProposalTicks &&
         !mutant(Mutant::withheld_stays_so);
}

void PbftEngine::on_status(const Status& m) {
  Peer& peer = peers_[m.sender()];
  peer.heard = ticks_;
  peer.doubted = m.doubts ? std::optional(m.view) : std::nullopt;
  peer.entered = m.view_changing ? std::nullopt : std::optional(m.view);
  if (recollects_) recollected_.insert(m.sender());
  if (resends_what_peers_lack()) {
    retransmit_view_state(m);
    retransmit_checkpoints(m);
    retransmit_slots(m);
    retransmit_bodies(m);
    return_own_words(m);
  }

  // Catch-up: slots that the peer lacks and this archive holds. Slots in flight are left to their votes unless the
  // peer made no progress since its last status.
  const bool stuck = peer.decided == m.decided;
  peer.decided = m.decided;
  if (!m.fetching && m.decided < executed_ && (stuck || executed_.value - m.decided.value > kFarBehindSlots)) {
    const std::uint64_t last = std::min(executed_.value, m.decided.value + kMaxServedSlots);
    outbox_.ready().serve.push_back({m.sender(), m.decided.next(), SequenceNumber(last)});
  }
  leave_if_others_doubt();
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
  // Those of others are long, and mostly on their way to the new primary already.
  if (m.view != view_ || m.sender() != config_.primary_of(view_) || !is_new_view_late()) return;
  for (const auto& [asker, view_change] : view_changes_) {
    if (view_change->view() == view_ && lacks(asker)) pass_on(view_change, m.sender());
  }
}

// A quarter of its time is over.
bool PbftEngine::is_new_view_late() const {
  return new_view_deadline_ && *new_view_deadline_ <= ticks_ + timeout_ticks() * 3 / 4;
}

void PbftEngine::retransmit_checkpoints(const Status& m) {
  // Who has not come there yet gets the slots first, as long as there are any: with the votes alone it would take over
  // the state instead. Where they are gone, or it takes over a state already, it needs the votes of a quorum, and one
  // of those who voted may be a liar who tells it nothing.
  const bool needs_no_slots = m.decided >= stable_ || m.decided.next() < archived_from_ || m.fetching;
  if (stable_certificate_ && m.stable_checkpoint < stable_ && needs_no_slots) {
    send_now(std::make_shared<StableCheckpoint>(config_.self, *stable_certificate_), m.sender());
  }
  for (const auto& [n, vote] : own_checkpoints_) {
    if (n > m.stable_checkpoint && !quarantined_ && is_mine(vote))
      send_now(std::make_shared<Checkpoint>(vote), m.sender());
  }
}

// In one view: the proposal, the prepare and the commit of each slot for which the peer says that it lacks them.
void PbftEngine::retransmit_slots(const Status& m) {
  if (m.view != view_ || m.view_changing || !active()) return;
  const std::uint64_t horizon = m.stable_checkpoint.value + config_.log_window;
  std::size_t bytes = 0;
  for (const auto& [n, slot] : log_) {
    if (n <= m.decided || n.value > horizon) continue;
    if (bytes >= kMaxServedBytes) return;  // the lowest first: they are what the peer waits for
    const auto entry = std::ranges::lower_bound(m.slots, n, {}, &Status::Slot::sequence);
    const std::uint8_t has = entry != m.slots.end() && entry->sequence == n ? entry->has : std::uint8_t{0};
    if (has & Status::kDecided) continue;
    if (!(has & Status::kHasPrePrepare) && is_primary() && slot.pre_prepare && slot.batch != nullptr) {
      send_now(std::make_shared<PrePrepare>(*slot.pre_prepare, slot.batch), m.sender());
      bytes += bytes_in(slot.batch);
    }
    bytes += kSlotVotesBytes;
    if (!(has & Status::kPrepared)) {
      if (slot.own_prepare != nullptr) send_now(slot.own_prepare, m.sender());
      if (slot.prepared_in(view_)) pass_on_prepares(*slot.prepared, m.sender());
    }
    if (slot.own_commit != nullptr) send_now(slot.own_commit, m.sender());
  }
}

void PbftEngine::pass_on_prepares(const PreparedCertificate& prepared, ReplicaId to) {
  const SignedStatement& answered = prepared.pre_prepare;
  for (const Certificate::Entry& entry : prepared.prepares.entries) {
    const SignedStatement vote = prepared.prepares.signed_by(entry);
    pass_on(std::make_shared<Prepare>(vote, answered.statement.signer, answered.signature), to);
  }
}

// What a third one said. A liar may say it to all but the primary: that one could not go on, and would be blamed for
// it.
void PbftEngine::pass_on(MessagePtr message, ReplicaId to) {
  const bool is_of_third = message->sender() != to && message->sender() != config_.self;
  if (is_of_third && passes_on_words_of_others()) send_now(std::move(message), to);
}

void PbftEngine::on_batch_body(const BatchBody& m) {
  for (auto& [n, slot] : log_) {
    const SignedStatement* const lacking = slot.without_body();
    if (lacking == nullptr || lacking->statement.digest != m.batch->digest) continue;
    const SignedStatement pre_prepare = *lacking;
    if (!slot.pre_prepare) {
      // A primary's are its own, from before a restart: recollection.cpp.
      if (!is_primary()) on_pre_prepare(PrePrepare(pre_prepare, m.batch));
      continue;
    }
    // Accept the adopted proposal again, now with its body.
    slot.pre_prepare.reset();
    accept_pre_prepare(slot, pre_prepare, m.batch, true);
    check_decided(slot);
  }
}

// A commit certificate of any view decides its slot, in mid view change too; it changes no view-change already signed.
void PbftEngine::on_decided_slot(const DecidedSlot& m) {
  request_clock_.got_decided_slot();
  const SequenceNumber before = delivered_;
  decide(m.commits, m.batch);
  // More is to come from where this came: ask as soon as the answer's last slot was delivered.
  if (delivered_ > before && delivered_.value % kMaxServedSlots == 0) send_status(m.sender());
}

}  // namespace breakwater::pbft
