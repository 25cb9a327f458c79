// What a replica does for the chain of configurations: it records readiness checks and the end of a
// configuration, changes its engine, and serves learners.
#include <algorithm>

#include "core/assert.hpp"
#include "core/engine/slot_assembler.hpp"
#include "replica/replica.hpp"

namespace breakwater {

// Called after each slot. The last slot of a configuration gets a checkpoint, whatever the interval.
void Replica::record_group_changes(bool has_checkpoint) {
  if (group().readiness_check() == executed_) at_readiness_check_ = Fetch{executed_, application_.root()};
  if (group().end() != executed_) return;
  if (!has_checkpoint) checkpoint(executed_);
  must_commit_ = true;
}

void Replica::close(std::vector<Record> records) {
  BW_ASSERT(!is_paused());
  is_closed_ = true;
  engine_->end_at(executed_);
  std::ranges::transform(records, std::back_inserter(with_next_transaction_), sealed);
  must_commit_ = true;
}

std::expected<void, StoreError> Replica::enter(const ReplicaParts& parts) {
  BW_ASSERT(engine_ == nullptr && !is_paused() && parts.chain_entry != nullptr && parts.donors);
  is_closed_ = false;
  parts_.emplace(parts);
  application_.enter(*parts.chain_entry);
  transfer_.change_donors(*parts.donors);
  subscribers_.clear();
  archive_quota_.emplace(parts.store, parts.archive_bytes);
  return create_engine();
}

HistoryDigest Replica::history_digest(SequenceNumber slot, std::size_t* cost) {
  if (const std::optional<HistoryDigest> recent = history_digests_.find(slot)) return *recent;
  // The slots of an earlier configuration may have the format of another engine.
  if (slot > executed_ || parts_->chain == nullptr ||
      parts_->chain->of_slot(slot).configuration.engine != parts_->chain_entry->configuration.engine)
    return {slot};
  for (const Bytes& record : read_slots(slot, slot, 0)) {
    if (cost != nullptr) *cost += record.size();
    if (const std::optional<Committed> archived = parts_->factory.read_archived(record))
      return HistoryDigest::of_batch(*archived);
  }
  return {slot};
}

// Answers a learner's request for slots or a checkpoint. Returns the bytes of data in the answer.
std::size_t Replica::answer_learner(ReplicaId learner, const CatchUpRequest& question, bool with_data) {
  // Begin a subscription only if the answer has the history digest, by which the learner checks that both logs agree.
  const bool may_subscribe = subscribers_.contains(learner) || (with_data && question.after <= executed_);
  if (question.subscribes && may_subscribe) subscribers_[learner] = question.after;
  const EngineStatus status = engine_->status();
  CatchUpResponse answer{executed_, status.role == ReplicaRole::leader};
  std::size_t bytes = 0;
  if (const SnapshotPtr last =
          with_data && question.with_checkpoint && !status.quarantined ? load_snapshot() : nullptr) {
    bytes += last->slot.size();
    answer.checkpoint = *last;
    if (parts_->chain_entry == nullptr || parts_->chain_entry->configuration.descriptor().signs ||
        last->sequence <= parts_->chain_entry->base) {
      answer.checkpoint->slot.clear();  // certificates differ between replicas; only Raft needs the slot, for its term
    }
  }
  answer.after = question.after;
  answer.number = question.number;
  if (with_data) answer.history_digest = history_digest(std::min(question.after, executed_), &bytes);
  if (with_data && question.window > 0) {
    const SequenceNumber last = std::min(executed_, question.after.plus(kMaxSlotsPerAnswer));
    answer.slots = read_slots(question.after.next(), last, question.window);
    for (SequenceNumber slot = question.after; const Bytes& record : *answer.slots) {
      slot = slot.next();
      bytes += record.size();
      quota_.note_slot(learner, slot, record.size());
    }
  }
  if (failure_) return 0;
  ++counters_.messages_sent;
  parts_->message_sender.send(learner, std::make_shared<ChainMessage>(parts_->self, std::move(answer)));
  return bytes;
}

// A subscription ends by itself when its learner has left or has fallen behind.
void Replica::push_to_subscribers(const MessagePtr& message) {
  const std::optional<SlotPhase> phase = message->phase();
  if (!phase) return;
  std::erase_if(subscribers_, [&](const auto& entry) { return phase->slot > entry.second.plus(kMaxPushedSlots); });
  for (const auto& [learner, last] : subscribers_) {
    if (phase->slot > last) send({learner, message, std::nullopt});
  }
}

}  // namespace breakwater
