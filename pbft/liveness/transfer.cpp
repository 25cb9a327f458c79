// A replica that fell behind the log window, or whose state is wrong, takes the state of a certified checkpoint from
// its peers instead of executing what led there (OSDI '99, section 4.3; TOCS 2002, section 5.3). The caller fetches it.
#include <algorithm>

#include "core/assert.hpp"
#include "pbft/engine.hpp"

namespace breakwater::pbft {

namespace {
constexpr std::uint64_t kRetryTicks = 20;  // after a fetch that found no donor
constexpr std::uint64_t kStuckTicks = 500;
// A fetch needs the digests of all leaves in each bucket that changed. So with a large state, slots are cheaper: up to
// one for this many bytes of state.
constexpr std::uint64_t kStateBytesPerSlot = 8192;
}  // namespace

// A replica that is not far behind waits for the slots. But its peers may have lost them, after a repair of
// their archives for example. So it counts how long it waits in vain while it hears a peer that is ahead.
// The time that an answer takes does not count, because the link may be thin.
void PbftEngine::tick_transfer() {
  const auto is_ahead = [&](const auto& peer) {
    return peer.second.decided >= stable_ && ticks_ - peer.second.heard <= config_.idle_status_interval_ticks;
  };
  if (stable_ <= delivered_ || fetching_) stuck_ticks_ = 0;
  else if (!pull_.is_waiting() && std::ranges::any_of(peers_, is_ahead)) ++stuck_ticks_;
  consider_fetch();
}

// Only one fetch runs at a time. It keeps its checkpoint while the group moves on, because donors keep a state that is
// being fetched. If they drop it, the next fetch asks for the stable checkpoint.
void PbftEngine::consider_fetch() {
  if (fetching_ || installing_ || !stable_certificate_ || ticks_ < next_fetch_tick_) return;
  const bool is_behind = stable_ >= delivered_.plus(std::max(config_.log_window, state_bytes_ / kStateBytesPerSlot));
  const bool is_wrong = quarantined_ && wrong_at_ && stable_ >= *wrong_at_;
  const bool is_stuck = stable_ > delivered_ && stuck_ticks_ >= kStuckTicks;
  if (!is_behind && !is_wrong && !is_stuck) return;
  fetching_ = checkpoint_to_fetch();
  outbox_.ready().fetch = Fetch{fetching_->sequence, fetching_->digest};
}

// Returns the stable checkpoint, unless no donor had it. Peers keep their latest states, and a liar can keep those from
// becoming stable until this replica votes on one. So a later checkpoint is also acceptable if f+1 replicas signed its
// root: one of them is correct (the weak certificate of TOCS 2002, section 5.3).
// All such checkpoints are tried in turn. One of them works: the correct peer that is furthest behind holds its own
// last state, and the correct peers ahead of it have signed that state too.
Statement PbftEngine::checkpoint_to_fetch() const {
  if (without_donor_ < stable_ || quarantined_) return stable_certificate_->statement;
  for (const auto& [n, votes] : checkpoint_votes_) {
    if (n <= without_donor_ || !is_between_watermarks(n)) continue;
    for (const auto& [signer, vote] : votes) {
      if (matching(votes, ViewNumber(0), vote.statement.digest).size() >= config_.quorums.weak)
        return without_signer(vote.statement);
    }
  }
  return stable_certificate_->statement;
}

void PbftEngine::fetched(SequenceNumber sequence, bool whole) {
  if (!fetching_ || fetching_->sequence != sequence) return;
  const Statement checkpoint = *fetching_;
  fetching_.reset();
  if (!whole) {
    without_donor_ = sequence;
    next_fetch_tick_ = ticks_ + kRetryTicks;
    return;
  }
  if (sequence <= delivered_ && !quarantined_) return;  // executed meanwhile
  if (sequence > stable_ && quarantined_) return;       // only a stable checkpoint ends a quarantine
  // With more than f liars, the slots decided here may contradict the fetched state. Their certificates are then the
  // proof, so they must outlive the installation. The latest certificates may not be on disk yet.
  persist_deferred();
  Install install{{sequence, {}, checkpoint.digest}, {}, first_to_keep(sequence)};
  for (const Deferred& d : deferred_) {  // these waited for a checkpoint vote
    if (d.slot >= first_to_keep(sequence) && d.slot <= sequence) install.records.push_back(d.record);
  }
  // This replica's votes up to the checkpoint no longer bind it: the checkpoint is stable without them.
  for (const auto& [n, vote] : own_checkpoints_) {
    if (n <= sequence) install.records.push_back(forgotten_checkpoint(n));
  }
  installing_ = Installation{sequence, std::nullopt};
  // This slot is never executed here, and the group may need the vote, so it goes into the same transaction. But a
  // replica that went back from a wrong state may have signed another root for this slot.
  if (sequence >= stable_ && !quarantined_ && own_checkpoints_.lower_bound(sequence) == own_checkpoints_.end()) {
    installing_->own_vote = own_vote_on(sequence, checkpoint.digest);
    install.records.push_back(journal::record_of(journal::OwnCheckpoint{*installing_->own_vote}));
  }
  outbox_.ready().install = std::move(install);
}

void PbftEngine::installed(bool ok) {
  BW_ASSERT(installing_);
  const auto [n, own_vote] = *installing_;
  installing_.reset();
  BW_ASSERT(outbox_.ready().execute.empty());
  if (!ok) {
    reject(RejectReason::bad_snapshot);
    return deliver();  // what was decided meanwhile
  }
  delivered_ = executed_ = may_end_ = n;
  archived_from_ = std::max(archived_from_, n.next());
  oldest_archived_ = first_to_keep(n);
  // Later slots are executed again. They are also fetched again if only their outcome is left here.
  decided_.erase(decided_.begin(), decided_.upper_bound(n));
  while (!own_checkpoints_.empty() && own_checkpoints_.begin()->first <= n) {
    forget_own_checkpoint(own_checkpoints_.begin()->first);  // one of them may have been signed since fetched()
    own_checkpoints_.erase(own_checkpoints_.begin());
  }
  deferred_.clear();
  archive_is_due_ = false;
  next_sequence_ = std::max(next_sequence_, n.next());
  requests_.clear();  // only the state knows which requests executed; clients will ask again
  if (quarantined_) {
    quarantined_ = false;
    quarantine_reason_.clear();
    if (!view_changing_) resume_slots();
  }
  if (own_vote) count_own_vote(own_checkpoints_[n] = *own_vote);
  sign_missing_checkpoints();
  deliver();
  send_status(std::nullopt);
}

// Votes on the proposals that this replica left unanswered while it was quarantined or silent.
void PbftEngine::resume_slots() {
  for (auto& [n, slot] : log_) {
    if (!slot.has_body() || slot.pre_prepare->statement.view != view_) continue;
    if (is_timely(slot) && !is_primary() && slot.own_prepare == nullptr && !is_silent()) send_prepare(slot);
    check_prepared(slot);
  }
}

}  // namespace breakwater::pbft
