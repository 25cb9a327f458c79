// Log replication and commitment.
#include <algorithm>

#include "core/assert.hpp"
#include "core/engine/pull.hpp"
#include "core/mutant.hpp"
#include "raft/engine.hpp"

namespace breakwater::raft {

namespace {
// Of entries for one follower: under way, and in one append. Short appends also serve as heartbeats on a thin link.
constexpr std::size_t kAppendWindowBytes = std::size_t{4} * kMaxWindowBytes, kUsualAppendBytes = 32 * 1024;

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
  clocks_.note_reading(m.sender(), m.clock);
  // The acknowledged entries were durable before this message left, and only a leader of a later term could remove
  // them. So no delay or repetition of messages explains their absence.
  const bool differs =
      m.previous_index > commit_ && log_.term_at(m.previous_index).value_or(m.previous_term) != m.previous_term;
  const bool has_lost = log_.last() < m.acknowledged || (differs && m.previous_index <= m.acknowledged);
  if (has_lost && config_.detects_rollback) {
    lost_entry_ = m.acknowledged;
    return reject(RejectReason::quarantined, m);
  }
  if (const std::optional<RejectReason> refusal = append_all(m)) {
    reject(*refusal, m);
    return send_append_result(m.sender(), false, conflict_hint(m.previous_index), m.previous_index, m.round);
  }
  const SequenceNumber matched = m.previous_index.plus(m.entries.size());
  commit_up_to(std::min(m.leader_commit, matched));
  send_append_result(m.sender(), true, matched, m.previous_index, m.round);
}

void RaftEngine::send_append_result(ReplicaId to, bool success, SequenceNumber index, SequenceNumber previous,
                                    std::uint64_t round) {
  auto result = std::make_shared<AppendEntriesResult>(config_.self, term_, success, index, commit_, previous, round,
                                                      clocks_.now());
  result->is_fetching = incoming_.is_fetching();
  outbox_.send_after_persist(std::move(result), to);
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
  // On a thin link, one slot may take longer than the election timeout.
  if (last_leader_ != std::pair(term_, m.sender()) || sequence != delivered_.next() || commit_ != delivered_) {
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

void RaftEngine::propose_batches() {
  if (clocks_.now().value == 0 || last_) return;  // no tick has supplied the time yet, or the configuration has ended
  for (;;) {
    const std::uint64_t open = log_.last().value - commit_.value;
    if (open >= max_uncommitted_entries(ViewNumber(0)) / 2) return;  // whatever the settings and the distance
    std::vector<RequestPtr> requests = batcher_.next_requests(requests_, open, timing_);
    if (requests.empty()) return;
    append_own({term_, make_batch(clocks_.now(), std::move(requests))});
  }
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
  if (progress.state != Progress::State::replicate) {
    if (ticks_ >= progress.next_probe_tick) send_probe(to, progress);
    return;
  }
  if (progress.match < log_.base()) return catch_up(to, progress);
  if (progress.next > log_.last()) return;
  std::size_t under_way = 0;
  for (SequenceNumber n = progress.match.next(); n < progress.next; n = n.next())
    under_way += Log::bytes_of(log_.at(n));
  while (progress.next <= log_.last() && under_way < kAppendWindowBytes) {
    std::vector<Entry> entries;
    const std::size_t end = under_way + kUsualAppendBytes;
    for (SequenceNumber n = progress.next; n <= log_.last() && entries.size() < kMaxEntriesPerAppend && under_way < end;
         n = n.next()) {
      under_way += Log::bytes_of(entries.emplace_back(log_.at(n)));
    }
    const std::size_t count = entries.size();
    send_append(to, progress, std::move(entries));
    progress.next = progress.next.plus(count);
  }
}

// An append to a follower that is far behind names index 0, where all logs are equal, so it is never refused. For any
// other follower, the caller guarantees that the term of next-1 is known.
void RaftEngine::send_append(ReplicaId to, const Progress& progress, std::vector<Entry> entries) {
  const bool is_bare = progress.is_far_behind();
  const SequenceNumber previous(is_bare ? 0 : progress.next.value - 1);
  auto append =
      std::make_shared<AppendEntries>(config_.self, term_, previous, is_bare ? ViewNumber(0) : *log_.term_at(previous),
                                      commit_, round_, clocks_.now(), std::move(entries));
  append->acknowledged = progress.match;
  outbox_.send_now(std::move(append), to);
}

void RaftEngine::tick_replication() {
  for (auto& [peer, progress] : progress_) {
    if (progress.is_far_behind()) catch_up(peer, progress);
  }
  // If no append has announced the new commit index yet, announce it now.
  if (ticks_ >= next_heartbeat_tick_ || sent_commit_ < commit_) send_heartbeats();
}

// Sends each follower a heartbeat. It shows that there is a leader, carries the commit index, and reveals lost appends.
void RaftEngine::send_heartbeats() {
  clocks_.note_round(++round_);
  next_heartbeat_tick_ = ticks_ + config_.heartbeat_ticks;
  sent_commit_ = commit_;
  for (auto& [peer, progress] : progress_) {
    const bool is_due = ticks_ + config_.heartbeat_ticks / 2 >= progress.next_probe_tick;
    if (progress.state == Progress::State::replicate || is_due) send_probe(peer, progress);
  }
}

// Sends an append without batches, because it is repeated until the follower answers. The answer shows whether the logs
// match.
void RaftEngine::send_probe(ReplicaId to, Progress& progress) {
  progress.next_probe_tick = ticks_ + config_.heartbeat_ticks;
  if (!progress.is_far_behind() && !log_.term_at(SequenceNumber(progress.next.value - 1)))
    return catch_up(to, progress);
  const bool begins_term = progress.state == Progress::State::probe && progress.next == term_start_index_;
  send_append(to, progress, begins_term ? std::vector{log_.at(progress.next)} : std::vector<Entry>{});
}

void RaftEngine::on_append_entries_result(const AppendEntriesResult& m) {
  const auto found = progress_.find(m.sender());
  if (role_ != Role::leader || found == progress_.end()) return reject(RejectReason::not_leader, m);
  if (m.index > log_.last() || m.committed > log_.last()) return reject(RejectReason::bad_structure, m);
  Progress& progress = found->second;
  // A false vote can elect a leader that lacks a committed entry. Followers that have it never match this log, so they
  // must not keep the leader in office.
  const bool has_committed_another = !m.success && m.previous_index <= m.committed && m.previous_index > commit_;
  if (!has_committed_another) progress.heard_tick = ticks_;
  if (m.round > progress.round && m.round <= round_) {
    progress.round = m.round;
    clocks_.note_answer(m.sender(), m.round, m.clock);
    confirm_reads();
  }
  progress.committed = m.committed;  // a restart may have set it back
  progress.is_fetching = m.is_fetching;
  progress.match = std::max({progress.match, m.committed, m.success ? m.index : SequenceNumber(0)});
  if (progress.is_far_behind() && (progress.round < progress.awaited_round || !log_.term_at(progress.match))) return;
  if (m.success) {
    const bool was_replicating =
        std::exchange(progress.state, Progress::State::replicate) == Progress::State::replicate;
    progress.next = std::max(was_replicating ? progress.next : SequenceNumber(0), progress.match.next());
    advance_commit();
    return send_entries(m.sender(), progress);
  }
  if (progress.is_far_behind()) return;
  // Ignore an outdated answer to an append that was sent before the follower's log was known.
  const bool probing = progress.state == Progress::State::probe;
  if (m.previous_index <= progress.match || (probing && m.previous_index.next() != progress.next)) {
    return reject(RejectReason::superseded, m);
  }
  progress.state = Progress::State::probe;
  progress.next = std::max(progress.match.next(), std::min(m.index.next(), m.previous_index));
  send_probe(m.sender(), progress);
}

// Sends a heartbeat behind all that is under way to a follower that is far behind. The follower gets more only when it
// has answered this heartbeat or a later one. Its commit index then shows what it lacks.
void RaftEngine::await_answer(ReplicaId to, Progress& progress) {
  progress.awaited_round = ++round_;
  clocks_.note_round(round_);
  send_probe(to, progress);
}

// The follower needs entries that are no longer in memory. Sends committed slots from the archive, or offers a snapshot
// if the archive lacks them or would take too long. A snapshot replaces the follower's own archive, so the leader never
// offers one on a guess.
void RaftEngine::catch_up(ReplicaId to, Progress& progress) {
  using State = Progress::State;
  if (!progress.is_far_behind()) {
    progress.state = State::archive;
    if (progress.committed || asks_before_offering_snapshot()) return await_answer(to, progress);
  }
  if (progress.round < progress.awaited_round) return;
  // The follower may hold later entries, but it cannot know that they are committed.
  const SequenceNumber from = progress.committed.value_or(SequenceNumber(0)).next();
  if (archive_.reaches_back_to(from) && log_.last() < from.plus(config_.snapshot_lag)) {
    progress.state = State::archive;
    outbox_.ready().serve.push_back({to, from, archive_.last_written(), kMaxWindowBytes});
    return await_answer(to, progress);
  }
  progress.state = State::snapshot;
  outbox_.ready().load_snapshot |= !progress.is_fetching;
}

void RaftEngine::advance_commit() {
  std::vector<SequenceNumber> durable = {durable_};
  for (const auto& [peer, progress] : progress_) durable.push_back(progress.match);
  std::ranges::sort(durable, std::greater{});
  const SequenceNumber n = durable[copies_needed(config_.quorums) - 1];
  if (n <= commit_) return;
  if (!may_commit_by_counting(log_.term_at(n), term_)) return;
  commit_up_to(n);
  announce_commit();
}

// --- both

void RaftEngine::submit(Verified<RequestPtr> request, bool is_read) {
  if (is_read && take_read(*request, config_.self)) return;
  if (admit(**request)) return;  // the state may have changed since the first admit()
  enqueue(*request);
  if (role_ != Role::leader) outbox_.send_now(std::make_shared<RelayedRequest>(config_.self, term_, *request), leader_);
}

void RaftEngine::enqueue(RequestPtr request) {
  const std::size_t displaced = requests_.add(std::move(request));
  outbox_.ready().rejected.insert(outbox_.ready().rejected.end(), displaced, {RejectReason::overloaded});
}

void RaftEngine::commit_up_to(SequenceNumber n) {
  if (n <= commit_) return;
  commit_ = n;
  // Slots are arriving, so no snapshot is needed. If they are not enough, the next offer restarts the fetch.
  if (incoming_.is_fetching()) incoming_.end_fetch();
  deliver();
}

void RaftEngine::deliver() {
  if (incoming_.is_installing()) return;  // the next slot would execute on the installed state
  while (delivered_ < commit_ && executed_ >= may_end_ && !last_) {
    delivered_ = delivered_.next();
    BW_ASSERT(log_.holds(delivered_));
    const Entry& entry = log_.at(delivered_);
    if (may_end_configuration(entry.batch)) may_end_ = delivered_;
    outbox_.ready().execute.push_back({delivered_, entry.term, entry.batch, config_.is_checkpoint(delivered_)});
    archive_.add(delivered_, entry);
  }
}

}  // namespace breakwater::raft
