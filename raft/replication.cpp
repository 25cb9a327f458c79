// Log replication and commitment.
#include <algorithm>

#include "core/assert.hpp"
#include "core/mutant.hpp"
#include "core/retention.hpp"
#include "raft/engine.hpp"

namespace breakwater::raft {

namespace {
Bytes archive_key(SequenceNumber n) { return Writer().ordered_u64(n.value).take(); }
bool asks_before_offering_snapshot() { return !mutant(Mutant::raft_needless_snapshot); }
std::size_t copies_needed(const Quorums& quorums) {
  return quorums.quorum - (mutant(Mutant::raft_commits_in_minority) ? 1 : 0);
}
bool may_commit_by_counting(std::optional<ViewNumber> entry_term, ViewNumber current_term) {
  return entry_term == current_term || mutant(Mutant::raft_commits_prior_term);
}

}  // namespace

// --- a follower

void RaftEngine::on_append_entries(const AppendEntries& m) {
  // Two leaders in one term means that one of them lies, and this replica knows that it is not the liar.
  if (role_ == Role::leader) return reject(RejectReason::unexpected_message, m);
  follow(m.sender());
  note_clock(m.sender(), m.clock);
  const std::optional<RejectReason> refusal = append_all(m);
  if (refusal) {
    reject(*refusal, m);
    return outbox_.send_after_persist(
        std::make_shared<AppendEntriesResult>(config_.self, term_, false, conflict_hint(m.previous_index), commit_,
                                              m.previous_index, m.round, wall_clock_),
        m.sender());
  }
  const SequenceNumber matched = m.previous_index.plus(m.entries.size());
  commit_up_to(std::min(m.leader_commit, matched));
  outbox_.send_after_persist(std::make_shared<AppendEntriesResult>(config_.self, term_, true, matched, commit_,
                                                                   m.previous_index, m.round, wall_clock_),
                             m.sender());
}

std::optional<RejectReason> RaftEngine::append_all(const AppendEntries& m) {
  ViewNumber before = m.previous_term;
  for (const Entry& entry : m.entries) {
    if (entry.term < before || entry.term > m.term) return RejectReason::bad_structure;
    before = entry.term;
  }
  if (m.previous_index > log_.last()) return RejectReason::log_mismatch;
  // Entries before the base are committed, so they are equal on all replicas.
  const std::optional<ViewNumber> own = log_.term_at(m.previous_index);
  if (own && *own != m.previous_term) {
    return m.previous_index <= commit_ ? RejectReason::conflicts_with_committed : RejectReason::log_mismatch;
  }
  SequenceNumber n = m.previous_index;
  for (const Entry& entry : m.entries) {
    n = n.next();
    if (n <= log_.base()) continue;
    const std::optional<ViewNumber> held = log_.term_at(n);
    if (held == entry.term) continue;
    if (n <= commit_) return RejectReason::conflicts_with_committed;
    if (n.value - commit_.value > max_uncommitted_entries(term_)) return RejectReason::outside_watermarks;
    if (held) truncate(n);
    log_.append(entry);
    journal_entry(n);
  }
  return std::nullopt;
}

void RaftEngine::truncate(SequenceNumber n) {
  for (SequenceNumber gone = n; gone <= log_.last(); gone = gone.next()) forget_entry(gone);
  log_.truncate(n);
}

// Returns the index just before the conflicting term begins, so that the leader need not try each entry of that term.
SequenceNumber RaftEngine::conflict_hint(SequenceNumber previous) const {
  if (previous > log_.last()) return log_.last();
  const std::optional<ViewNumber> term = log_.term_at(previous);
  SequenceNumber n = previous;
  while (n > commit_ && n > log_.base() && log_.term_at(n) == term) n = SequenceNumber(n.value - 1);
  return n;
}

void RaftEngine::on_committed_slot(const CommittedSlot& m) {
  const auto& [sequence, entry] = m.archived;
  if (role_ != Role::follower || leader_ != m.sender() || sequence != delivered_.next() || commit_ != delivered_) {
    return reject(RejectReason::unwanted_slot, m);
  }
  if (entry.term > term_ || entry.term < log_.term_at(delivered_).value_or(ViewNumber(0))) {
    return reject(RejectReason::bad_structure, m);
  }
  follow(m.sender());
  if (log_.term_at(sequence) != entry.term) {
    if (log_.holds(sequence)) truncate(sequence);
    log_.append(entry);
    journal_entry(sequence);
  }
  commit_up_to(sequence);
  catch_up_answer_is_due_ = true;
}

// --- the leader

void RaftEngine::submit(Verified<RequestPtr> request, bool) {
  if (admit(**request)) return;  // the state may have changed since the first admit()
  const ClientId client = (*request)->client;
  const std::size_t displaced = requests_.add(*request).size();
  batcher_.asked(requests_, client);
  outbox_.ready().rejected.insert(outbox_.ready().rejected.end(), displaced, {RejectReason::overloaded, "request", {}});
}

void RaftEngine::propose_batches() {
  if (wall_clock_.value == 0 || last_) return;  // no tick has supplied the time yet, or the configuration has ended
  for (;;) {
    const SequenceNumber n = log_.last().next();
    std::vector<RequestPtr> requests = batcher_.next_requests(n, requests_, batcher_input());
    if (requests.empty()) return;
    const BatchPtr batch = make_batch(wall_clock_, std::move(requests));
    cooldown_.proposed(n, ticks_, Cooldown::content_of(*batch, requests_));
    append_own({term_, batch});
  }
}

Batcher::Observation RaftEngine::batcher_input() const {
  return {.open = log_.last().value - commit_.value,
          .is_behind = executed_ < delivered_,
          .cooldown = cooldown_.lasts(ticks_),
          .timing = timing_};
}

void RaftEngine::append_own(Entry entry) {
  log_.append(std::move(entry));
  journal_entry(log_.last());
  append_is_due_ = true;
}

void RaftEngine::replicate() {
  append_is_due_ = false;
  for (auto& [peer, progress] : progress_) send_entries(peer, progress);
}

// The leader sends entries before it has synced them itself. That is safe: they promise nothing, and its own log counts
// only once it is durable (dissertation 10.2.1).
void RaftEngine::send_entries(ReplicaId to, Progress& progress) {
  using State = Progress::State;
  if (progress.state == State::archive || progress.state == State::snapshot) return;
  if (!log_.term_at(SequenceNumber(progress.next.value - 1))) return catch_up(to, progress);
  while (progress.next <= log_.last() && progress.in_flight < kMaxAppendsInFlight) {
    if (progress.state == State::probe && progress.probed) return;
    std::vector<Entry> entries;
    std::size_t bytes = 0;
    for (SequenceNumber n = progress.next; n <= log_.last() && entries.size() < kMaxEntriesPerAppend; n = n.next()) {
      const Entry& entry = log_.at(n);
      bytes += Log::bytes_of(entry);
      if (bytes > kMaxAppendBytes && !entries.empty()) break;
      entries.push_back(entry);
    }
    const std::size_t count = entries.size();
    send_append(to, progress, std::move(entries));
    if (progress.state == State::probe) {
      progress.probed = true;
      return;
    }
    progress.next = progress.next.plus(count);
    ++progress.in_flight;
  }
}

// The caller guarantees that the term of next-1 is known.
void RaftEngine::send_append(ReplicaId to, const Progress& progress, std::vector<Entry> entries) {
  const SequenceNumber previous(progress.next.value - 1);
  outbox_.send_now(std::make_shared<AppendEntries>(config_.self, term_, previous, *log_.term_at(previous), commit_,
                                                   round_, wall_clock_, std::move(entries)),
                   to);
}

// Sends each follower a heartbeat. It shows that there is a leader, carries the commit index, and reveals lost appends.
void RaftEngine::send_heartbeats() {
  ++round_;
  note_round();
  next_heartbeat_tick_ = ticks_ + config_.heartbeat_ticks;
  sent_commit_ = commit_;
  for (auto& [peer, progress] : progress_) {
    progress.probed = false;
    progress.in_flight = 0;
    if (progress.state == Progress::State::archive || progress.state == Progress::State::snapshot) {
      send_bare_heartbeat(peer);
      catch_up(peer, progress);
    } else if (progress.state == Progress::State::probe || !log_.term_at(SequenceNumber(progress.next.value - 1))) {
      send_probe(peer, progress);
    } else {
      send_append(peer, progress, {});
    }
  }
}

// For a follower that is far behind. The heartbeat names index 0, where all logs are equal, so it is never refused.
void RaftEngine::send_bare_heartbeat(ReplicaId to) {
  outbox_.send_now(std::make_shared<AppendEntries>(config_.self, term_, SequenceNumber(0), ViewNumber(0),
                                                   SequenceNumber(0), round_, wall_clock_, std::vector<Entry>{}),
                   to);
}

void RaftEngine::on_append_entries_result(const AppendEntriesResult& m) {
  const auto found = progress_.find(m.sender());
  if (role_ != Role::leader || found == progress_.end()) return reject(RejectReason::not_leader, m);
  if (m.index > log_.last() || m.committed > log_.last()) return reject(RejectReason::bad_structure, m);
  Progress& progress = found->second;
  progress.heard_tick = ticks_;
  if (m.round > progress.round && m.round <= round_) {
    progress.round = m.round;
    note_answer(m);
    confirm_reads();
  }
  progress.committed = m.committed;  // a restart may have set it back
  progress.match = std::max(progress.match, m.committed);
  if (m.success) {
    if (progress.in_flight > 0) --progress.in_flight;
    // The answer to a bare heartbeat gives only the follower's commit index. That may be the only sign that the
    // follower has caught up.
    const bool has_caught_up = progress.match.value != 0 && log_.term_at(progress.match);
    if (m.index.value == 0 && !has_caught_up) return;
    progress.match = std::max(progress.match, m.index);
    progress.next = std::max(progress.next, progress.match.next());
    const bool far_behind = !log_.term_at(progress.match);
    if (far_behind && progress.state == Progress::State::archive) {
      // The follower may answer each slot separately. Send more only when all sent slots have arrived.
      if (progress.match.next() == progress.next) catch_up(m.sender(), progress);
      return;
    }
    if (!far_behind) become_replicating(progress);
    advance_commit();
    return send_entries(m.sender(), progress);
  }
  if (progress.state == Progress::State::archive || progress.state == Progress::State::snapshot) return;
  // Ignore an outdated answer to an append that was sent before the follower's log was known.
  const bool probing = progress.state == Progress::State::probe;
  if (m.previous_index <= progress.match || (probing && m.previous_index.next() != progress.next)) {
    return reject(RejectReason::superseded, m);
  }
  progress.state = Progress::State::probe;
  progress.probed = false;
  progress.in_flight = 0;
  progress.next = std::max(progress.match.next(), std::min(m.index.next(), m.previous_index));
  send_probe(m.sender(), progress);
}

void RaftEngine::become_replicating(Progress& progress) {
  if (progress.state == Progress::State::replicate) return;
  progress.state = Progress::State::replicate;
  progress.next = progress.match.next();
  progress.in_flight = 0;
  progress.probed = false;
}

// Sends an append with the available entries, possibly none. The answer shows whether the logs match.
void RaftEngine::send_probe(ReplicaId to, Progress& progress) {
  if (progress.next <= log_.last()) return send_entries(to, progress);
  if (!log_.term_at(SequenceNumber(progress.next.value - 1))) return catch_up(to, progress);
  progress.probed = true;
  send_append(to, progress, {});
}

// The follower needs entries that are no longer in memory. Sends committed slots from the archive, or offers a snapshot
// if the archive lacks them or would take too long. A snapshot replaces the follower's own archive, so the leader never
// offers one on a guess.
void RaftEngine::catch_up(ReplicaId to, Progress& progress) {
  using State = Progress::State;
  if (!progress.committed && asks_before_offering_snapshot()) {
    if (!progress.probed) send_bare_heartbeat(to);  // the answer gives the follower's commit index
    progress.probed = true;
    return;
  }
  // The follower may hold later entries, but it cannot know that they are committed.
  const SequenceNumber from = progress.committed.value_or(SequenceNumber(0)).next();
  const bool is_archived = archived_from_.value != 0 && from >= archived_from_;
  if (is_archived && log_.last().value - from.value < config_.snapshot_lag) {
    progress.state = State::archive;
    if (from > archived_) return;
    const SequenceNumber last = std::min(archived_, from.plus(kServedSlots - 1));
    outbox_.ready().serve.push_back({to, from, last});
    progress.next = last.next();
    return;
  }
  progress.state = State::snapshot;
  outbox_.ready().load_snapshot = true;
}

void RaftEngine::advance_commit() {
  std::vector<SequenceNumber> durable = {durable_};
  for (const auto& [peer, progress] : progress_) durable.push_back(progress.match);
  std::ranges::sort(durable, std::greater{});
  const SequenceNumber n = durable[copies_needed(config_.quorums) - 1];
  if (n <= commit_) return;
  if (!may_commit_by_counting(log_.term_at(n), term_)) return;
  commit_up_to(n);
}

// --- both

void RaftEngine::commit_up_to(SequenceNumber n) {
  if (n <= commit_) return;
  commit_ = n;
  // Slots are arriving, so no snapshot is needed. If they are not enough, the next offer restarts the fetch.
  fetching_.reset();
  deliver();
}

void RaftEngine::deliver() {
  while (delivered_ < commit_ && executed_ >= may_end_ && !last_) {
    delivered_ = delivered_.next();
    batcher_.decided(delivered_);
    BW_ASSERT(log_.holds(delivered_));
    const Entry& entry = log_.at(delivered_);
    if (may_end_configuration(entry.batch)) may_end_ = delivered_;
    outbox_.ready().execute.push_back({delivered_, entry.term, entry.batch, config_.is_checkpoint(delivered_)});
    deferred_.push_back({Table::archive, archive_key(delivered_), encode_archived({delivered_, entry})});
    if (archived_from_.value == 0) archived_from_ = delivered_;
    expire_slots(oldest_archived_, delivered_, first_kept(delivered_, config_.archive_retention),
                 [&](SequenceNumber n) { deferred_.push_back({Table::archive, archive_key(n), std::nullopt}); });
    archived_from_ = std::max(archived_from_, oldest_archived_);
  }
}

}  // namespace breakwater::raft
