// What a replica does for the chain of configurations: it records readiness checks and the end of a
// configuration, changes its engine, and serves learners.
#include <algorithm>

#include "core/assert.hpp"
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
  engine_->end_at(executed_);
  std::ranges::transform(records, std::back_inserter(with_next_transaction_), sealed);
  must_commit_ = true;
}

std::expected<void, StoreError> Replica::enter(const ReplicaParts& parts) {
  BW_ASSERT(engine_ == nullptr && !is_paused() && parts.chain_entry != nullptr && parts.donors);
  parts_.emplace(parts);
  application_.enter(*parts.chain_entry);
  transfer_.change_donors(*parts.donors);
  service_.emplace(parts.service_per_tick);
  archive_quota_.emplace(parts.store, parts.archive_bytes);
  return create_engine();
}

// Returns the cost, in bytes read and sent.
std::size_t Replica::serve_learner(ReplicaId learner, const CatchUpRequest& question) {
  const EngineStatus status = engine_->status();
  CatchUpResponse answer{executed_, status.role == "leader"};
  std::size_t bytes = 0;
  if (const SnapshotPtr last = question.with_checkpoint && !status.quarantined ? load_snapshot() : nullptr) {
    bytes += last->slot.size();
    answer.checkpoint = *last;
    if (parts_->chain_entry == nullptr || parts_->chain_entry->configuration.kind().signs ||
        last->sequence <= parts_->chain_entry->base) {
      answer.checkpoint->slot.clear();  // certificates differ between replicas; only Raft needs the slot, for its term
    }
  }
  answer.after = question.after;
  if (question.with_slots) answer.slots.emplace();
  if (question.with_slots && question.after < executed_) {
    std::vector<Bytes>& slots = *answer.slots;
    const auto read =
        parts_->store.scan(Table::archive, sequence_key(question.after.next()), [&](ByteView key, ByteView record) {
          if (sequence_of_key(key) != question.after.plus(slots.size() + 1)) return false;
          slots.emplace_back(record.begin(), record.end());
          bytes += record.size();
          return slots.size() < kMaxSlotsPerAnswer && bytes < kStateChunkBytes;
        });
    if (!read) failure_ = read.error();  // damaged data is never served; run() reports it
  }
  if (failure_) return 0;
  ++counters_.messages_sent;
  parts_->message_sender.send(learner, std::make_shared<ChainMessage>(parts_->self, std::move(answer)));
  return 2 * bytes;
}

}  // namespace breakwater
