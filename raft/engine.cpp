#include "raft/engine.hpp"

#include <algorithm>

#include <fmt/format.h>
#include "core/assert.hpp"
#include "core/mutant.hpp"
#include "core/plural.hpp"

namespace breakwater::raft {

std::expected<std::unique_ptr<RaftEngine>, std::string> RaftEngine::create(const Config& config,
                                                                           const Recovered& recovered) {
  BW_ASSERT(config.quorums.n >= 1 && config.is_member(config.self));
  BW_ASSERT(config.checkpoint_interval > 0 && config.log_window >= config.checkpoint_interval);
  BW_ASSERT(config.pipeline > 0 && config.max_batch_requests > 0 && config.max_batch_requests <= kMaxRequestsPerBatch);
  BW_ASSERT(config.heartbeat_ticks > 0 && config.election_timeout_ticks > 2 * config.heartbeat_ticks);
  std::unique_ptr<RaftEngine> engine(new RaftEngine(config));
  if (std::optional<std::string> damage = engine->recover(recovered)) return std::unexpected(*damage);
  return engine;
}

std::optional<RejectReason> RaftEngine::admit(const Message& message) const {
  if (dynamic_cast<const RaftMessage*>(&message) == nullptr) return RejectReason::unexpected_message;
  if (message.sender() == config_.self) return RejectReason::from_self;
  if (!config_.is_member(message.sender())) return RejectReason::unknown_sender;
  return std::nullopt;
}

std::optional<RejectReason> RaftEngine::admit(const RequestHead& request) const {
  if (role_ != Role::leader) return RejectReason::not_leader;
  return requests_.refusal(request);
}

void RaftEngine::step(Verified<MessagePtr> message) {
  outbox_.set_input(*message);
  dispatch(*message);
  outbox_.set_input(nullptr);
  if (config_.checks_all_invariants) check_invariants();
}

void RaftEngine::dispatch(const MessagePtr& verified) {
  if (const auto reason = admit(*verified)) return reject(*reason, *verified);
  const auto& m = static_cast<const RaftMessage&>(*verified);
  // The next effects install a snapshot. Until then, messages about the log would apply to the wrong log.
  const bool is_of_the_log = m.kind() == MessageKind::append_entries || m.kind() == MessageKind::committed_slot ||
                             m.kind() == MessageKind::install_snapshot;
  if (installing_ && is_of_the_log) return reject(RejectReason::throttled, m);
  if (m.kind() == MessageKind::status) return on_status(static_cast<const Status&>(m));
  if (m.kind() == MessageKind::committed_slot) return on_committed_slot(static_cast<const CommittedSlot&>(m));
  if (m.kind() == MessageKind::request_vote) return on_request_vote(static_cast<const RequestVote&>(m));
  if (m.kind() == MessageKind::request_vote_result) {
    return on_request_vote_result(static_cast<const RequestVoteResult&>(m));
  }
  // Dissertation, figure 3.1, rules for servers: on a higher term, become a follower. Answer a lower term with our own.
  if (m.term > term_) become_follower(m.term, std::nullopt);
  const bool stale = m.term < term_;
  if (stale) reject(RejectReason::stale_term, m);
  switch (m.kind()) {
    case MessageKind::append_entries: {
      const auto& append = static_cast<const AppendEntries&>(m);
      if (!stale) return on_append_entries(append);
      // The answer omits the round: the sender may lead again in this term, and restart its count of rounds.
      return outbox_.send_after_persist(
          std::make_shared<AppendEntriesResult>(config_.self, term_, false, commit_, commit_, append.previous_index, 0u,
                                                wall_clock_),
          m.sender());
    }
    case MessageKind::install_snapshot:
      if (!stale) return on_install_snapshot(static_cast<const InstallSnapshot&>(m));
      return outbox_.send_after_persist(std::make_shared<InstallSnapshotResult>(config_.self, term_, SequenceNumber(0)),
                                        m.sender());
    case MessageKind::append_entries_result:
      if (!stale) on_append_entries_result(static_cast<const AppendEntriesResult&>(m));
      return;
    case MessageKind::install_snapshot_result:
      if (!stale) on_install_snapshot_result(static_cast<const InstallSnapshotResult&>(m));
      return;
    default: return;
  }
}

// Nothing here is signed: there is nothing to convict anybody with.
void RaftEngine::convict(Verified<ProvableFault> provable_fault) {
  reject(RejectReason::bad_nested_signature, *provable_fault->message);
}

void RaftEngine::on_status(const Status& m) {
  if (!m.asks) return;
  outbox_.send_after_persist(
      std::make_shared<Status>(config_.self, term_, log_.last(), commit_, false, has_been_in_a_term_), m.sender());
}

void RaftEngine::tick(AgreedTime wall_clock) {
  ++ticks_;
  batcher_.tick();
  read_own_clock(wall_clock);
  if (role_ == Role::leader) check_quorum();
  if (role_ == Role::leader) {
    // If no append has announced the new commit index yet, announce it now.
    if (ticks_ >= next_heartbeat_tick_ || sent_commit_ < commit_) send_heartbeats();
  } else if (ticks_ >= election_deadline_) {
    campaign(true);
  }
  // Committed slots go to the archive with the next transaction. If there was none since the last tick, they get their
  // own.
  if (archive_is_due_) persist_deferred();
  archive_is_due_ = !deferred_.empty();
}

void RaftEngine::persisted(PersistToken) {
  durable_ = pending_durable_;
  if (role_ == Role::leader) advance_commit();
}

void RaftEngine::executed(const Committed& slot, const Execution& execution) {
  const SequenceNumber sequence = slot.sequence;
  BW_ASSERT(sequence == executed_.next() && sequence <= delivered_);
  BW_ASSERT(execution.state.has_value() == config_.is_checkpoint(sequence));
  executed_ = sequence;
  batcher_.executed(sequence);
  if (slot.batch != nullptr) {
    for (const RequestPtr& request : slot.batch->requests) requests_.executed({request->client, request->number});
  }
  for (const auto& [client, numbers] : execution.spent) requests_.spent(client, numbers);
  cooldown_.executed(sequence, ticks_, requests_.took(execution));
  if (execution.state) {
    checkpoint_ = sequence;
    archive_is_due_ = true;  // the checkpoint's transaction holds every slot up to it
    compact();
  }
  deliver();
  if (role_ == Role::leader) confirm_reads();
}

void RaftEngine::end_at(SequenceNumber last) {
  last_ = last;
  drop_reads();
  outbox_.ready().answer.clear();
}

Ready RaftEngine::finish_round() {
  if (role_ == Role::leader) {
    propose_batches();
    begin_reads();
    if (append_is_due_) replicate();
  }
  if (catch_up_answer_is_due_ && leader_) {
    outbox_.send_after_persist(
        std::make_shared<AppendEntriesResult>(config_.self, term_, true, commit_, commit_, commit_, 0u, wall_clock_),
        leader_);
  }
  catch_up_answer_is_due_ = false;
  if (executed_ == last_) persist_deferred();
  if (outbox_.has_records()) {
    if (archive_is_due_ || deferred_.size() >= kMaxDeferredRecords) persist_deferred();
    pending_durable_ = log_.last();
  }
  check_invariants();
  return outbox_.take();
}

void RaftEngine::persist_deferred() {
  for (Record& record : deferred_) outbox_.persist(std::move(record));
  deferred_.clear();
  archived_ = delivered_;
  archive_is_due_ = false;
}

void RaftEngine::check_invariants() {
  if (is_any_mutant_active()) return;  // a test must catch a mutant by the harm that it does
  const Invariants::State state{.term = term_,
                                .voted_for = voted_for_,
                                .is_leader = role_ == Role::leader,
                                .commit_index = commit_,
                                .last_applied = executed_};
  if (const char* broken = invariants_.check(config_, state, log_)) assertion_failed(broken, __FILE__, __LINE__);
}

EngineStatus RaftEngine::status() const {
  EngineStatus status;
  switch (role_) {
    case Role::leader: status.role = "leader"; break;
    case Role::follower: status.role = "follower"; break;
    case Role::pre_candidate:
    case Role::candidate: status.role = "candidate"; break;
  }
  status.view = term_;
  status.view_change_reason = "an election";
  status.chosen = commit_;
  status.executed = executed_;
  status.stable_checkpoint = checkpoint_;
  status.answers = role_ == Role::leader;
  if (std::string complaint = clock_skew_warning(); role_ != Role::leader && !complaint.empty()) {
    status.waiting_for = std::move(complaint);
  } else if (role_ == Role::candidate || role_ == Role::pre_candidate) {
    const std::size_t missing = votes_needed() - std::min(votes_needed(), votes_.size());
    const bool is_new = votes_needed() > config_.quorums.quorum;
    status.waiting_for = is_new ? fmt::format("all members of this new group: {} missing", missing)
                                : fmt::format("{} more votes to lead", missing);
  } else if (!leader_) {
    status.waiting_for = "a leader";
  } else if (role_ == Role::leader && requests_.size() > 0) {
    status.waiting_for = plural(requests_.size(), "request") + " to execute";
  }
  return status;
}

// Only the leader knows who has an entry.
std::optional<OpenSlot> RaftEngine::open_slot() const {
  if (role_ != Role::leader || log_.last() <= commit_) return std::nullopt;
  OpenSlot open{commit_.next(), "replication", {}};
  for (const auto& [id, progress] : progress_) {
    if (progress.match <= commit_) open.missing.insert(id);
  }
  return open;
}

std::vector<Held> RaftEngine::held() const {
  return {{"entries", log_.size(), config_.log_window + config_.checkpoint_interval + max_uncommitted_entries(term_)},
          {"requests", requests_.size(), kMaxWaitingRequests},
          {"work of requests", requests_.work(), kMaxWaitingWork + kMinRequestWork + kMaxRequestBodyBytes},
          {"reads", reads_.size() + new_reads_.size(), kMaxWaitingReads},
          {"followers", progress_.size(), config_.quorums.n},
          {"clocks", clock_offsets_.size(), config_.quorums.n}};
}

std::vector<ReplicaId> RaftEngine::peers() const {
  std::vector<ReplicaId> others = config_.quorums.ids();
  std::erase(others, config_.self);
  return others;
}

void RaftEngine::reject(RejectReason reason, const Message& message) {
  outbox_.reject(reason, message.name(), message.sender());
}

}  // namespace breakwater::raft
