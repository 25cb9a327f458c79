#include "pbft/engine.hpp"

#include <algorithm>

#include <fmt/format.h>
#include "core/assert.hpp"
#include "core/mutant.hpp"
#include "core/text/plural.hpp"
#include "pbft/limits.hpp"

namespace breakwater::pbft {

std::expected<std::unique_ptr<PbftEngine>, std::string> PbftEngine::create(Config config, Signer& signer,
                                                                           const Recovered& recovered) {
  BW_ASSERT(config.quorums.n >= 4);
  BW_ASSERT(config.log_window <= kMaxLogWindow && config.log_window % config.checkpoint_interval == 0 &&
            config.log_window >= 2 * config.checkpoint_interval);
  BW_ASSERT(config.quorums.has(config.self) && config.pipeline > 0 && config.max_batch_requests > 0 &&
            config.max_batch_requests <= kMaxRequestsPerBatch);
  std::unique_ptr<PbftEngine> engine(new PbftEngine(std::move(config), signer));
  // A copy of the whole directory from before a reconfiguration has an empty journal, and keys that have voted since.
  const bool may_have_voted = !recovered.journal.empty() || (engine->config_.base.value > 0 && !recovered.keys_are_new);
  engine->detecting_rollback_ = engine->config_.rollback_detection_ticks > 0 && may_have_voted;
  if (std::optional<std::string> damage = engine->recover(recovered)) return std::unexpected(*damage);
  return engine;
}

bool PbftEngine::step(Verified<MessagePtr> message) {
  outbox_.set_input(*message);
  dispatch(*message);
  outbox_.set_input(nullptr);
  if (config_.checks_all_invariants) check_invariants();
  return is_single_use(**message);
}

void PbftEngine::dispatch(const MessagePtr& verified) {
  const Message& message = *verified;
  // The state may have changed since the gate admitted the message, so check again.
  if (const std::optional<RejectReason> reason = refusal_of(message)) {
    return reject(*reason, message);
  }
  const PbftMessagePtr m = std::dynamic_pointer_cast<const PbftMessage>(verified);
  BW_ASSERT(m != nullptr);  // admit() refuses other engines' messages
  if (m->sender() == config_.self) return on_own_statement(static_cast<const StatementMessage&>(*m));
  switch (m->kind()) {
    case MessageKind::pre_prepare: return on_pre_prepare(static_cast<const PrePrepare&>(*m));
    case MessageKind::prepare: return on_prepare(static_cast<const Prepare&>(*m));
    case MessageKind::commit: return on_commit(static_cast<const Commit&>(*m));
    case MessageKind::checkpoint: return on_checkpoint(static_cast<const Checkpoint&>(*m));
    case MessageKind::stable_checkpoint: return on_stable_checkpoint(static_cast<const StableCheckpoint&>(*m));
    case MessageKind::view_change: return on_view_change(std::static_pointer_cast<const ViewChange>(m));
    case MessageKind::view_change_header: return on_view_change_header(static_cast<const ViewChangeHeader&>(*m));
    case MessageKind::new_view: return on_new_view(std::static_pointer_cast<const NewView>(m));
    case MessageKind::status: return on_status(static_cast<const Status&>(*m));
    case MessageKind::relayed_request: return enqueue(static_cast<const RelayedRequest&>(*m).request);
    case MessageKind::batch_body: return on_batch_body(static_cast<const BatchBody&>(*m));
    case MessageKind::decided_slot: return on_decided_slot(static_cast<const DecidedSlot&>(*m));
    case MessageKind::proof: return on_proof(static_cast<const Proof&>(*m));
    default: BW_ASSERT(false);
  }
}

void PbftEngine::tick(AgreedTime wall_clock) {
  ++ticks_;
  const std::uint64_t last = wall_clock_ == AgreedTime(0) ? wall_clock.value : wall_clock_.value;
  const std::uint64_t passed_us = wall_clock.value - std::min(wall_clock.value, last);
  wall_clock_ = wall_clock;
  tick_rollback_detection();
  tick_view(std::max<std::uint64_t>(1, passed_us / config_.tick_us));
  tick_transfer();
  tick_deferred_verification();
  tick_status();
  // Decided slots go to the archive with the next transaction. If there was none since the last tick, they get their
  // own.
  if (archive_is_due_) persist_deferred();
  archive_is_due_ = !deferred_.empty();
}

// Stops before the next checkpoint, whose slot must enter the archive together with this replica's checkpoint vote.
// Archived slots are not executed again after a restart, so the vote could otherwise be lost, and the group may need
// it.
void PbftEngine::persist_deferred() {
  const SequenceNumber next_checkpoint((executed_.value / config_.checkpoint_interval + 1) *
                                       config_.checkpoint_interval);
  const auto end =
      std::ranges::find_if(deferred_, [&](const Deferred& d) { return d.slot >= next_checkpoint && d.slot > stable_; });
  for (auto it = deferred_.begin(); it != end; ++it) outbox_.persist(std::move(it->record));
  deferred_.erase(deferred_.begin(), end);
  archive_is_due_ = false;
}

// The loop holds back the effects that wait for a token. No input comes between a round's end and this call.
void PbftEngine::persisted(const Persisted& transaction) {
  archived_from_ = std::max(archived_from_, transaction.archive_start);
  if (view_record_ == ViewRecord::unsaved) view_record_ = ViewRecord::saved;
}

void PbftEngine::set_timing(const Timing& timing) {
  timing_ = timing;
  timers_.set_round_trip(round_trip_ticks());
}

Ready PbftEngine::finish_round() {
  process_early_proposals();
  adopt_late_proposals();
  resign_if_due();
  consider_view_changes();  // it may begin a view, so no handler may be running
  propose_batches();
  if (executed_ == last_) persist_deferred();
  if (outbox_.has_records()) {
    if (archive_is_due_ || deferred_.size() >= kMaxDeferredRecords) persist_deferred();
  }
  check_invariants();
  return outbox_.take();
}

void PbftEngine::check_invariants() {
  if (is_any_mutant_active()) return;  // a test must catch a mutant by the harm that it does
  const Invariants::State state{.view = view_,
                                .is_changing_view = view_changing_,
                                .is_quarantined = quarantined_,
                                .low_watermark = stable_,
                                .delivered = delivered_,
                                .executed = executed_};
  if (const char* broken = invariants_.check(config_, state, log_)) assertion_failed(broken, __FILE__, __LINE__);
}

EngineStatus PbftEngine::status(Detail detail) const {
  EngineStatus status;
  if (detail == Detail::full) {
    status.open_slot = open_slot();
    status.held = held();
  }
  // A hand-over is normal operation, unless it takes long.
  const bool is_handing_over =
      view_change_reason_ == ViewChangeReason::planned_hand_over && ticks_ - left_at_ < timeout_ticks() / 2;
  const bool is_interrupted = view_changing_ && !is_handing_over;
  status.role = quarantined_     ? ReplicaRole::quarantined
                : is_silent()    ? ReplicaRole::silent
                : is_interrupted ? ReplicaRole::view_changing
                : is_primary()   ? ReplicaRole::primary
                                 : ReplicaRole::backup;
  status.silent = is_silent();
  status.old_copy = old_copy_;
  status.quarantined = quarantined_;
  status.view = view_;
  if (view_ > ViewNumber(0)) status.view_change_reason = view_change_reason_;
  status.chosen = highest_decided();
  status.executed = executed_;
  status.stable_checkpoint = stable_;
  for (const Signatory& accused : evidence_.convicted()) status.suspects.emplace_back(accused.id);
  if (quarantined_) {
    status.wait_for(WaitCause::repair, fmt::format("a repair, because {}", quarantine_reason_));
  } else if (is_silent()) {
    status.wait_for(WaitCause::rollback_check, "the other replicas to confirm that this store is not an old copy");
  } else if (view_changing_) {
    status.wait_for(WaitCause::leader,
                    fmt::format("replica {} to begin view {}", config_.primary_of(view_).value, view_.value));
  } else if (delivered_ < highest_decided()) {
    status.wait_for(WaitCause::decided_slot, fmt::format("decided slot {}", delivered_.value + 1));
  } else if (requests_.size() > 0) {
    status.wait_for(WaitCause::requests, plural(requests_.size(), "request") + " to execute");
  }
  return status;
}

std::optional<OpenSlot> PbftEngine::open_slot() const {
  const SequenceNumber n = highest_decided().next();
  const auto without = [&](const Slot::Votes& votes) {
    std::set<ReplicaId> missing;
    for (const ReplicaId id : config_.quorums.ids()) {
      const auto vote = votes.find(id);
      if (vote == votes.end() || vote->second.statement.view < view_) missing.insert(id);
    }
    return missing;
  };
  if (view_changing_) return OpenSlot{n, "view-change", without(asked_)};
  const Slot* const slot = find_slot(n);
  const ReplicaId primary = config_.primary_of(view_);
  if (slot == nullptr || !slot->pre_prepare)
    return requests_.size() == 0 ? std::nullopt : std::optional(OpenSlot{n, "pre-prepare", {primary}});
  if (slot->prepared_in(view_)) return OpenSlot{n, "commit", without(slot->commits)};
  OpenSlot open{n, "prepare", without(slot->prepares)};
  open.missing.erase(primary);
  return open;
}

std::vector<ResourceUsage> PbftEngine::held() const {
  const std::size_t n = config_.quorums.n;
  std::size_t bodies = 0;
  for (const auto& [sequence, slot] : log_) bodies = std::max(bodies, slot.bodies.size());
  return {
      {"slots", log_.size(), config_.log_window},
      {"bodies of a slot", bodies, kMaxBodiesPerSlot + 3},
      {"early proposals", early_.size(), config_.log_window + config_.checkpoint_interval},
      {"views asked for", asked_.size(), n},
      {"view-changes", view_changes_.size(), n},
      {"decided slots ahead", decided_.size(), kMaxCatchUpSlots},
      // The stable checkpoint, those in the window, and this replica's own, which may all lie beyond the window while
      // it catches up.
      {"checkpoints voted on", checkpoint_votes_.size(), 2 * (config_.log_window / config_.checkpoint_interval + 1)},
      {"checkpoints far ahead", far_checkpoints_.size(), n},
      {"own checkpoints", own_checkpoints_.size(), config_.log_window / config_.checkpoint_interval + 1},
      {"work of requests", requests_.work(), kMaxWaitingWork},
      {"bytes of unchecked proposals", deferred_verification_.bytes(), DeferredVerificationQueue::kMaxBytes},
      {"peers", peers_.size(), n},
      evidence_.held_count(),
      evidence_.max_bytes()};
}

void PbftEngine::send_after_persist(MessagePtr message, std::optional<ReplicaId> to) {
  // The promise must be among this Ready's records, or in an earlier one.
  BW_ASSERT(outbox_.has_records());
  outbox_.send_after_persist(std::move(message), to);
}

// Sends a message that makes no new promise. This replica's own statements still wait for the last transaction: the
// transaction that holds the statement may not be durable yet when a peer asks for a retransmission. The stable
// certificate waits too, because it may contain such a statement.
void PbftEngine::send_now(MessagePtr message, std::optional<ReplicaId> to) {
  const auto* statement = dynamic_cast<const StatementMessage*>(message.get());
  const bool own = statement != nullptr ? statement->sender() == config_.self
                                        : dynamic_cast<const StableCheckpoint*>(message.get()) != nullptr;
  if (own) outbox_.send_after_persist(std::move(message), to);
  else outbox_.send_now(std::move(message), to);
}

SignedStatement PbftEngine::sign(StatementKind kind, ViewNumber view, SequenceNumber sequence, const Digest& digest) {
  const Statement statement{kind, config_.cluster, config_.signatory(config_.self), view, sequence, digest};
  return {statement, signer_.sign(statement)};
}

// The window also ends one log window after the last slot executed here. So a replica that is far behind casts no
// votes until it has caught up.
bool PbftEngine::in_window(SequenceNumber n) const {
  if (mutant(Mutant::no_high_watermark)) return n > stable_;
  return n > stable_ && n <= std::min(high_watermark(), executed_.plus(config_.log_window));
}

Slot* PbftEngine::find_slot(SequenceNumber n) {
  const auto it = log_.find(n);
  return it == log_.end() ? nullptr : &it->second;
}

const Slot* PbftEngine::find_slot(SequenceNumber n) const {
  const auto it = log_.find(n);
  return it == log_.end() ? nullptr : &it->second;
}

SequenceNumber PbftEngine::highest_decided() const {
  const SequenceNumber buffered = decided_.empty() ? SequenceNumber(0) : decided_.rbegin()->first;
  return std::max({delivered_, buffered, stable_});
}

}  // namespace breakwater::pbft
