#include "raft/leader.hpp"

#include "core/mutant.hpp"

namespace breakwater::raft {

Leader::Leader(const Config& config, ViewNumber term, History& history, const TickClock& clock, WallClocks& clocks,
               ReplicatedLog& log, Outbox& outbox)
    : config_(config),
      history_(history),
      clock_(clock),
      clocks_(clocks),
      log_(log),
      outbox_(outbox),
      replication_(config, term, history.round, clock, clocks, log, outbox) {
  history_.batcher.forget_proposals();
}

void Leader::finish_round() {
  if (!transfer_if_unfit()) propose();
  begin_reads();
  replication_.send_new_entries();
}

void Leader::on_append_entries_result(const AppendEntriesResult& m) {
  if (m.index > log_.last() || m.committed > log_.last()) return outbox_.reject(RejectReason::bad_structure, m);
  if (replication_.note_round(m)) answer_confirmed_reads();
  replication_.on_append_entries_result(m);
}

void Leader::on_executed(const Committed& slot, const Execution& execution) {
  requests_.executed(slot.batch, execution);
  answer_confirmed_reads();
}

// --- requests

void Leader::submit(RequestPtr request) {
  for (std::size_t displaced = requests_.add(std::move(request)); displaced > 0; --displaced)
    outbox_.reject(RejectReason::overloaded);
}

void Leader::on_relayed_request(const RelayedRequest& m) {
  replication_.note_relayed_request(m.sender());
  if (const auto refusal = requests_.refusal(*m.request)) return outbox_.reject(*refusal, m);
  submit(m.request);
}

void Leader::propose() {
  const bool knows_time = clocks_.now().value != 0;  // the first tick supplies the time
  if (!knows_time || log_.has_ended()) return;

  for (;;) {
    const std::uint64_t open = log_.last().value - log_.committed().value;
    if (open >= max_uncommitted_entries(ViewNumber(0)) / 2) return;  // even if the settings allow a longer pipeline
    std::vector<RequestPtr> batch = history_.batcher.next_requests(requests_, open, clock_.timing());
    if (batch.empty()) return;
    replication_.append(make_batch(clocks_.now(), std::move(batch)));
  }
}

// --- reads without an entry: read-index

// A new leader's state is up to date only after it has executed an entry of its own term. Until then the caller cannot
// tell whether a lease in that state has ended, so the read goes through the log.
bool Leader::take_read(const RequestPtr& request, ReplicaId asked) {
  if (log_.executed() < replication_.first_index()) return false;
  // The next configuration may have changed the state.
  if (log_.has_ended() && !mutant(Mutant::reads_after_the_end)) return false;
  return !has_overdue_entry() && reads_.add(request, asked);
}

// Whether an entry has waited for a majority for longer than clocks may differ. Its deadline may have passed by every
// clock, and it can still execute. A caller who reads to learn whether it has must then wait behind it.
bool Leader::has_overdue_entry() const {
  const SequenceNumber oldest = log_.committed().next();
  const BatchPtr batch = oldest <= log_.last() ? log_.entries().at(oldest).batch : nullptr;
  return batch != nullptr && batch->time.plus(config_.max_clock_skew_us) < clocks_.now();
}

// A read must see everything that is committed now, provided that this replica still leads. The answers to a new round
// of heartbeats confirm that it does.
void Leader::begin_reads() {
  if (!reads_.has_new()) return;
  const std::uint64_t round = replication_.send_heartbeats();
  reads_.begin(log_.committed(), round);
  answer_confirmed_reads();
}

void Leader::answer_confirmed_reads() {
  const std::uint64_t round = replication_.confirmed_round();
  while (std::optional<PendingReads::Read> read = reads_.take_confirmed(round, log_.executed())) {
    if (read->asked == config_.self) {
      outbox_.ready().answer.push_back(std::move(read->request));
    } else {
      const Request& request = *read->request;
      const RequestKey key{request.client, request.number};
      outbox_.send_now(std::make_shared<ReadIndex>(config_.self, replication_.term(), key, request.digest, read->index),
                       read->asked);
    }
  }
}

// --- leadership transfer

// A leader hands over before its process stops, or if its slow host would set the pace. It stops proposing, answers
// what it has proposed, and tells a follower that has every entry to campaign. If it still leads after an election
// timeout, it proposes some more entries, and then tries another follower. Returns whether it must not propose now.
bool Leader::transfer_if_unfit() {
  constexpr std::uint64_t kEntriesBetweenAttempts = 16;
  if (!clock_.timing().should_not_lead() || log_.has_ended()) return false;
  if (!transfer_ || log_.last() >= transfer_->began_after.plus(kEntriesBetweenAttempts))
    transfer_ = {log_.last(), clock_.now() + clock_.election_timeout()};
  if (clock_.now() >= transfer_->deadline) return false;

  if (transfer_->has_asked || log_.executed() < log_.last()) return true;
  const std::vector<ReplicaId> successors = replication_.possible_successors();
  if (successors.empty()) return true;

  transfer_->has_asked = true;
  outbox_.send_now(std::make_shared<TimeoutNow>(config_.self, replication_.term()),
                   successors[history_.transfers++ % successors.size()]);
  return true;
}

}  // namespace breakwater::raft
