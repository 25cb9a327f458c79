// Log compaction, and snapshots for followers that need what is gone (dissertation, chapter 5).
#include <algorithm>

#include "raft/engine.hpp"

namespace breakwater::raft {

// Keeps one window of entries behind the checkpoint, so that a slightly late follower needs nothing from the disk.
// Keeps fewer if the entries are large.
void RaftEngine::compact() {
  if (incoming_.is_installing()) return;  // the base is about to move anyway, and must not move back
  constexpr std::size_t kMaxBytesInMemory = std::size_t{16} << 20;
  SequenceNumber base = log_.base();
  for (std::size_t bytes = log_.bytes(); base < checkpoint_; base = base.next()) {
    if (checkpoint_.value - base.value <= config_.log_window && bytes <= kMaxBytesInMemory) break;
    forget_entry(base.next());
    bytes -= Log::bytes_of(log_.at(base.next()));
  }
  if (base == log_.base()) return;
  log_.compact(base);
  outbox_.persist(base_record(base, log_.base_term()));
}

// --- the leader

// Offers the last checkpoint to each follower that needs one, unless it has an offer or one is under way.
void RaftEngine::snapshot_loaded(SnapshotPtr snapshot) {
  if (role_ != Role::leader || snapshot == nullptr) return;
  for (auto& [peer, progress] : progress_) {
    const bool has_offer = progress.is_fetching || progress.round < progress.awaited_round;
    if (progress.state != Progress::State::snapshot || has_offer) continue;
    outbox_.send_now(
        std::make_shared<InstallSnapshot>(config_.self, term_, snapshot->sequence, snapshot->slot, snapshot->root),
        peer);
    await_answer(peer, progress);
  }
}

void RaftEngine::on_install_snapshot_result(const InstallSnapshotResult& m) {
  const auto found = progress_.find(m.sender());
  if (role_ != Role::leader || found == progress_.end()) return reject(RejectReason::not_leader, m);
  Progress& progress = found->second;
  progress.heard_tick = ticks_;
  if (progress.state != Progress::State::snapshot || m.sequence > commit_) return reject(RejectReason::superseded, m);
  // What a snapshot holds is committed: the logs are equal up to there.
  progress.match = std::max(progress.match, m.sequence);
  progress.committed = std::max(progress.committed.value_or(m.sequence), m.sequence);
  progress.next = progress.match.next();
  progress.state = Progress::State::probe;
  progress.is_fetching = false;
  advance_commit();
  send_probe(m.sender(), progress);
}

// --- the follower

void RaftEngine::on_install_snapshot(const InstallSnapshot& m) {
  if (role_ == Role::leader) return reject(RejectReason::unexpected_message, m);
  follow(m.sender());
  if (m.sequence <= commit_) return report_installed(m.sequence);  // this replica already has all of it
  const std::optional<ArchivedEntry> slot = decode_archived(m.slot);
  const bool is_sound = slot && slot->sequence == m.sequence && slot->entry.term <= m.term;
  if (!is_sound) return reject(RejectReason::bad_snapshot, m);
  if (incoming_.is_fetching()) return;  // the checkpoint being fetched is good enough while a peer holds it
  incoming_.begin_fetch({m.sequence, m.slot, m.root}, slot->entry.term);
  outbox_.ready().fetch = Fetch{m.sequence, m.root};
}

void RaftEngine::report_installed(SequenceNumber sequence) {
  if (!leader_) return;  // the next leader offers a snapshot again
  outbox_.send_after_persist(std::make_shared<InstallSnapshotResult>(config_.self, term_, sequence), leader_);
}

// A replica that wants to lead must not lose entries to a snapshot, so it waits for the next offer.
void RaftEngine::fetched(SequenceNumber sequence, bool whole) {
  if (!incoming_.is_fetching() || incoming_.snapshot().sequence != sequence) return;
  if (!whole || role_ != Role::follower || sequence <= commit_) return incoming_.end_fetch();

  Install install{incoming_.snapshot(), {}};
  // Entries beyond the snapshot stay when they follow from it: this replica has promised them (dissertation, 5.1).
  const bool keeps = log_.term_at(sequence) == incoming_.term();
  const SequenceNumber last_dropped = keeps ? sequence : log_.last();
  for (SequenceNumber n = log_.base().next(); n <= last_dropped; n = n.next()) {
    install.records.push_back({Table::journal, entry_key(n), std::nullopt});
  }
  install.records.push_back(base_record(sequence, incoming_.term()));

  incoming_.begin_install();
  outbox_.ready().install = std::move(install);
}

void RaftEngine::installed(bool ok) {
  const SequenceNumber sequence = incoming_.snapshot().sequence;
  const ViewNumber term = incoming_.term();
  incoming_.end_install();
  if (!ok) {
    outbox_.reject(RejectReason::bad_snapshot);
    return deliver();
  }

  if (log_.term_at(sequence) == term) {
    log_.compact(sequence);
  } else {
    log_ = Log(sequence, term);
  }
  archive_.restart_at(sequence);
  durable_ = log_.last();
  commit_ = delivered_ = executed_ = checkpoint_ = sequence;
  report_installed(sequence);
}

// Cancels an installation that has not been performed yet.
void RaftEngine::cancel_install() {
  if (!incoming_.is_installing()) return;
  incoming_.end_install();
  outbox_.ready().install.reset();
}

}  // namespace breakwater::raft
