#include "raft/replication.hpp"

#include "core/engine/pull.hpp"
#include "core/mutant.hpp"

namespace breakwater::raft {

namespace {

constexpr std::size_t kAppendWindowBytes = std::size_t{4} * kMaxWindowBytes;  // of entries under way to one follower
constexpr std::size_t kUsualAppendBytes = 32 * 1024;  // on a slow link, short appends also serve as heartbeats

bool asks_before_offering_snapshot() { return !mutant(Mutant::raft_needless_snapshot); }
bool leader_needs_agreeing_clocks() { return !mutant(Mutant::raft_any_clock_leads); }
std::size_t copies_needed(const Quorums& quorums) {
  return quorums.quorum - (mutant(Mutant::raft_commits_in_minority) ? 1 : 0);
}
bool may_commit_by_counting(std::optional<ViewNumber> entry_term, ViewNumber current_term) {
  return entry_term == current_term || mutant(Mutant::raft_commits_prior_term);
}

}  // namespace

Replication::Replication(const Config& config, ViewNumber term, std::uint64_t& round, const TickClock& clock,
                         WallClocks& clocks, ReplicatedLog& log, Outbox& outbox)
    : config_(config), clock_(clock), clocks_(clocks), log_(log), outbox_(outbox), term_(term), round_(round) {
  for (const ReplicaId id : config.quorums.ids()) {
    if (id == config.self) continue;
    progress_[id].next = first_index_;
    progress_[id].heard_tick = clock.now();
  }
  append(nullptr);  // the entries of earlier terms are committed with this one (dissertation 3.6.2)
}

// --- appends

void Replication::append(BatchPtr batch) {
  log_.put(log_.last().next(), {term_, std::move(batch)});
  has_new_entries_ = true;
}

void Replication::send_new_entries() {
  if (!std::exchange(has_new_entries_, false)) return;
  for (auto& [follower, progress] : progress_) send_entries(follower, progress);
}

// The leader sends entries before it has synced them itself. That is safe: its own copy counts only once it is durable
// (dissertation 10.2.1). It sends up to kAppendWindowBytes without waiting for answers (10.2.2).
void Replication::send_entries(ReplicaId to, Progress& progress) {
  if (progress.state != State::replicate) {
    if (clock_.now() >= progress.next_probe_tick) send_probe(to, progress);
    return;
  }
  if (progress.match < log_.base()) return catch_up(to, progress);
  if (progress.next > log_.last()) return;

  const Log& log = log_.entries();
  std::size_t under_way = 0;
  for (SequenceNumber n = progress.match.next(); n < progress.next; n = n.next()) under_way += Log::bytes_of(log.at(n));

  while (progress.next <= log.last() && under_way < kAppendWindowBytes) {
    std::vector<Entry> entries;
    const std::size_t end = under_way + kUsualAppendBytes;
    SequenceNumber n = progress.next;
    for (; n <= log.last() && entries.size() < kMaxEntriesPerAppend && under_way < end; n = n.next())
      under_way += Log::bytes_of(entries.emplace_back(log.at(n)));
    send_append(to, progress, std::move(entries));
    progress.next = n;
  }
}

// Sends an append without batches, as it is repeated until answered. The answer shows whether the logs match.
void Replication::send_probe(ReplicaId to, Progress& progress) {
  progress.next_probe_tick = clock_.now() + config_.heartbeat_ticks;
  if (!progress.is_far_behind() && !log_.term_at(SequenceNumber(progress.next.value - 1)))
    return catch_up(to, progress);
  const bool begins_term = progress.state == State::probe && progress.next == first_index_;
  send_append(to, progress, begins_term ? std::vector{log_.entries().at(first_index_)} : std::vector<Entry>{});
}

// An append to a follower that is far behind has previous index 0, where all logs are equal, so it is never refused.
// For any other follower, the caller guarantees that the term of entry next-1 is known.
void Replication::send_append(ReplicaId to, const Progress& progress, std::vector<Entry> entries) {
  const SequenceNumber previous(progress.is_far_behind() ? 0 : progress.next.value - 1);
  const ViewNumber previous_term = progress.is_far_behind() ? ViewNumber(0) : *log_.term_at(previous);
  auto message = std::make_shared<AppendEntries>(config_.self, term_, previous, previous_term, log_.committed(), round_,
                                                 clocks_.now(), std::move(entries));
  message->acknowledged = progress.match;
  outbox_.send_now(std::move(message), to);
}

// Dissertation, figure 3.1: on success the match index rises. On failure the leader tries an earlier entry.
void Replication::on_append_entries_result(const AppendEntriesResult& m) {
  Progress& progress = progress_.at(m.sender());
  // A false vote can elect a leader that lacks a committed entry. Followers that have it never match this log, so they
  // must not keep the leader in office.
  const bool has_committed_another =
      !m.success && m.previous_index <= m.committed && m.previous_index > log_.committed();
  if (!has_committed_another) progress.heard_tick = clock_.now();
  progress.committed = m.committed;  // a restart may have lowered the follower's commit index
  progress.is_fetching = m.is_fetching;
  progress.match = std::max({progress.match, m.committed, m.success ? m.index : SequenceNumber(0)});

  // A follower stays far behind until nothing is under way to it, and the entries in memory continue its log.
  if (progress.is_far_behind() && (!m.success || progress.owes_answer() || !log_.term_at(progress.match))) return;

  if (m.success) {
    const bool was_replicating = std::exchange(progress.state, State::replicate) == State::replicate;
    progress.next = std::max(was_replicating ? progress.next : SequenceNumber(0), progress.match.next());
    advance_commit();
    return send_entries(m.sender(), progress);
  }

  // Ignore an outdated answer to an append that was sent before the follower's log was known.
  const bool is_of_earlier_probe = progress.state == State::probe && m.previous_index.next() != progress.next;
  if (m.previous_index <= progress.match || is_of_earlier_probe) return outbox_.reject(RejectReason::superseded, m);
  progress.state = State::probe;
  progress.next = std::max(progress.match.next(), std::min(m.index.next(), m.previous_index));
  send_probe(m.sender(), progress);
}

// --- commitment

// Returns the highest value of `field` that so many replicas have reached. The leader counts with `own`.
template <class T>
T Replication::reached_by(std::size_t replicas, T own, T Progress::* field) const {
  std::vector<T> values = {own};
  for (const auto& [follower, progress] : progress_) values.push_back(progress.*field);
  std::ranges::sort(values, std::greater{});
  return values[replicas - 1];
}

// Dissertation 3.6.2: a later leader may still replace an entry of an earlier term, even if a majority holds it.
void Replication::advance_commit() {
  const SequenceNumber n = reached_by(copies_needed(config_.quorums), log_.durable(), &Progress::match);
  if (n <= log_.committed() || !may_commit_by_counting(log_.term_at(n), term_)) return;
  log_.commit_up_to(n);

  // Clients wait at a follower that relays their requests. So it learns of the commit at once, others at the next tick.
  for (auto& [follower, progress] : progress_) {
    if (clock_.now() < progress.relays_until_tick && progress.state == State::replicate) send_probe(follower, progress);
  }
}

void Replication::note_relayed_request(ReplicaId from) {
  progress_.at(from).relays_until_tick = clock_.now() + clock_.election_timeout();
}

std::set<ReplicaId> Replication::followers_without(SequenceNumber n) const {
  std::set<ReplicaId> followers;
  for (const auto& [follower, progress] : progress_) {
    if (progress.match < n) followers.insert(follower);
  }
  return followers;
}

// --- heartbeats

void Replication::tick() {
  for (auto& [follower, progress] : progress_) {
    if (progress.is_far_behind()) catch_up(follower, progress);
  }
  if (clock_.now() >= next_heartbeat_tick_ || sent_commit_ < log_.committed()) send_heartbeats();
}

// A heartbeat shows that there is a leader, carries the commit index, and reveals lost appends.
std::uint64_t Replication::send_heartbeats() {
  clocks_.note_round(++round_);
  next_heartbeat_tick_ = clock_.now() + config_.heartbeat_ticks;
  sent_commit_ = log_.committed();

  for (auto& [follower, progress] : progress_) {
    const bool is_due = clock_.now() + config_.heartbeat_ticks / 2 >= progress.next_probe_tick;
    if (progress.state == State::replicate || is_due) send_probe(follower, progress);
  }
  return round_;
}

bool Replication::note_round(const AppendEntriesResult& m) {
  Progress& progress = progress_.at(m.sender());
  if (m.round <= progress.round || m.round > round_) return false;
  progress.round = m.round;
  clocks_.note_answer(m.sender(), m.round, m.clock);
  return true;
}

std::uint64_t Replication::confirmed_round() const {
  return reached_by(config_.quorums.quorum, round_, &Progress::round);
}

// Check-quorum (dissertation 6.2). Deviation: a follower counts only if its wall clock agrees (raft/clocks.hpp).
bool Replication::hears_majority() const {
  std::size_t heard = 1;
  for (const auto& [follower, progress] : progress_) {
    if (is_heard(progress) && (clocks_.agrees_with(follower) || !leader_needs_agreeing_clocks())) ++heard;
  }
  return heard >= config_.quorums.quorum;
}

std::vector<ReplicaId> Replication::possible_successors() const {
  std::vector<ReplicaId> followers;
  for (const auto& [follower, progress] : progress_) {
    const bool is_alive = is_heard(progress) && !clock_.timing().closed_links[follower.value];
    if (is_alive && progress.match == log_.last()) followers.push_back(follower);
  }
  return followers;
}

// --- a follower that needs entries which are no longer in memory

// Sends committed slots from the archive, or loads a snapshot if the archive lacks them or would take too long. A
// snapshot replaces the follower's own archive, so the leader first asks how far the follower is.
void Replication::catch_up(ReplicaId to, Progress& progress) {
  if (!progress.is_far_behind()) {
    progress.state = State::archive;
    if (progress.committed || asks_before_offering_snapshot()) return await_answer(to, progress);
  }
  if (progress.owes_answer()) return;

  // The follower may hold later entries, but it cannot know that they are committed.
  const SequenceNumber from = progress.committed.value_or(SequenceNumber(0)).next();
  if (log_.archive().reaches_back_to(from) && log_.last() < from.plus(config_.snapshot_lag)) {
    progress.state = State::archive;
    outbox_.ready().serve.push_back({to, from, log_.archive().last_written(), kMaxWindowBytes});
    return await_answer(to, progress);
  }

  progress.state = State::snapshot;
  outbox_.ready().load_snapshot |= !progress.is_fetching;
}

// Sends a heartbeat behind everything that is under way. The follower gets more only when it has answered this
// heartbeat or a later one. The commit index in that answer shows what the follower lacks.
void Replication::await_answer(ReplicaId to, Progress& progress) {
  progress.awaited_round = ++round_;
  clocks_.note_round(round_);
  send_probe(to, progress);
}

// Offers the snapshot to each follower that needs one, unless it has an offer or one is under way.
void Replication::offer_snapshot(const Snapshot& snapshot) {
  for (auto& [follower, progress] : progress_) {
    if (progress.state != State::snapshot || progress.is_fetching || progress.owes_answer()) continue;
    outbox_.send_now(
        std::make_shared<InstallSnapshot>(config_.self, term_, snapshot.sequence, snapshot.slot, snapshot.root),
        follower);
    await_answer(follower, progress);
  }
}

void Replication::on_install_snapshot_result(const InstallSnapshotResult& m) {
  Progress& progress = progress_.at(m.sender());
  progress.heard_tick = clock_.now();
  if (progress.state != State::snapshot || m.sequence > log_.committed())
    return outbox_.reject(RejectReason::superseded, m);

  // A snapshot holds only committed entries, so the logs are equal up to there.
  progress.match = std::max(progress.match, m.sequence);
  progress.committed = std::max(progress.committed.value_or(m.sequence), m.sequence);
  progress.next = progress.match.next();
  progress.state = State::probe;
  progress.is_fetching = false;

  advance_commit();
  send_probe(m.sender(), progress);
}

}  // namespace breakwater::raft
