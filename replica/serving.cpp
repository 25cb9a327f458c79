// How a participant serves its peers and learners: archived slots, and the state of its checkpoint.
#include "core/engine/slot_assembler.hpp"
#include "replica/participant.hpp"

namespace breakwater {

// Returns consecutive archived slots, until they reach `window` bytes. Stops at a slot that the archive lacks.
std::vector<Bytes> Participant::read_slots(SequenceNumber first, SequenceNumber last, std::size_t window) {
  std::vector<Bytes> slots;
  std::size_t bytes = 0;
  const auto read = store_.scan(Table::archive, sequence_key(first), [&](ByteView key, ByteView record) {
    const SequenceNumber n = first.plus(slots.size());
    if (n > last || sequence_of_key(key) != n) return false;
    slots.emplace_back(record.begin(), record.end());
    bytes += record.size();
    return bytes < std::min<std::size_t>(window, kMaxWindowBytes);
  });
  if (!read) failure_ = read.error();  // damaged data is never served; run() reports it
  return slots;
}

void Participant::serve(const ArchiveRead& read) {
  if (read.is_charged && !quota_.allows(read.to)) return count_rejected(RejectReason::throttled);

  SequenceNumber slot = read.first;
  for (const Bytes& record : read_slots(read.first, read.last, read.window)) {
    if (read.is_charged) quota_.note_slot(read.to, std::exchange(slot, slot.next()), record.size());
    if (const MessagePtr message = factory_->slot_message(record)) send({read.to, message, std::nullopt});
  }
}

// Answers a request for state, or a learner's request. A peer over its quota gets no data, and the result is false.
bool Participant::answer_peer(const Message& request) {
  constexpr std::size_t kEmptyAnswerCost = 16 * 1024;
  const ReplicaId peer = request.sender();
  const bool is_allowed = quota_.allows(peer);
  const auto* const question = chain_body<CatchUpRequest>(request);
  const std::size_t cost = question != nullptr
                               ? answer_learner(peer, *question, is_allowed)
                               : answer_state_request(static_cast<const StateRequest&>(request), is_allowed);
  if (is_allowed) quota_.charge(peer, kEmptyAnswerCost + cost);
  else count_rejected(RejectReason::throttled);
  return is_allowed;
}

// Returns the bytes that were read and sent.
std::size_t Participant::answer_state_request(const StateRequest& request, bool with_parts) {
  const auto answer = transfer_.answer(request, with_parts);
  if (!answer) {
    failure_ = answer.error();  // damaged data is never served; run() reports it
    return 0;
  }

  // A correct peer knows the digests of a bucket's leaves, so it asks for none that does not exist.
  const auto lacks_leaves = [](const StateAnswer::Given& given) { return given.leaves.empty(); };
  if (request.part == StatePart::leaves && std::ranges::any_of(answer->message->given, lacks_leaves))
    quota_.add_repeat_surcharge(request.sender(), answer->cost);
  else quota_.note_state(request.sender(), answer->cost, store_.bytes_in(Table::leaves));
  return answer->cost;
}

HistoryDigest Participant::history_digest(SequenceNumber slot, std::size_t* cost) {
  if (const std::optional<HistoryDigest> recent = history_digests_.find(slot)) return *recent;
  // The slots of an earlier configuration may have the format of another engine.
  if (slot > executed_ || chain_ == nullptr ||
      chain_->of_slot(slot).configuration.engine != chain_entry_->configuration.engine)
    return {slot};
  for (const Bytes& record : read_slots(slot, slot, 0)) {
    if (cost != nullptr) *cost += record.size();
    if (const std::optional<Committed> archived = factory_->read_archived(record))
      return HistoryDigest::of_batch(*archived);
  }
  return {slot};
}

// Answers a learner's request for slots or a checkpoint. Returns the bytes of data in the answer.
std::size_t Participant::answer_learner(ReplicaId learner, const CatchUpRequest& question, bool with_data) {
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
    if (chain_entry_ == nullptr || chain_entry_->configuration.descriptor().signs ||
        last->sequence <= chain_entry_->base) {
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
  message_sender_.send(learner, std::make_shared<ChainMessage>(self_, std::move(answer)));
  return bytes;
}

// A subscription ends by itself when its learner has left or has fallen behind.
void Participant::push_to_subscribers(const MessagePtr& message) {
  const std::optional<SlotPhase> phase = message->phase();
  if (!phase) return;
  std::erase_if(subscribers_, [&](const auto& entry) { return phase->slot > entry.second.plus(kMaxPushedSlots); });
  for (const auto& [learner, last] : subscribers_) {
    if (phase->slot > last) send({learner, message, std::nullopt});
  }
}

}  // namespace breakwater
