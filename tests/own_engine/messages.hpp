// The two messages of the example engine (docs/integrate/engine.md), and their bytes.
#pragma once

#include "replica/engine_descriptor.hpp"

namespace breakwater::fixed_leader {

// A record of the archive. Layout: sequence u64 | the canonical batch.
inline Bytes encode_slot(SequenceNumber n, const Batch& batch) {
  return Writer().u64(n.value).raw(batch.encoded).take();
}

inline std::optional<StoredSlot> decode_slot(ByteView record) {
  const BatchPtr batch = record.size() > 8 ? decode_batch(record.subspan(8)) : nullptr;
  if (batch == nullptr) return std::nullopt;
  return StoredSlot{SequenceNumber(Reader(record).u64()), ViewNumber(0), batch->digest, batch};
}

// The leader tells a follower what a slot holds.
struct Decision final : Message {
  Decision(ReplicaId leader, SequenceNumber n, BatchPtr decided) : from(leader), slot(n), batch(std::move(decided)) {}
  MessageKind kind() const override { return custom_kind(0); }
  std::string_view name() const override { return "decision"; }
  ReplicaId sender() const override { return from; }
  std::optional<SlotPhase> phase() const override { return SlotPhase{SlotPhase::Kind::proposal, slot}; }

  ReplicaId from;
  SequenceNumber slot;
  BatchPtr batch;
};

// A follower asks the leader for the slots from `first` on.
struct Poll final : Message {
  Poll(ReplicaId follower, SequenceNumber n) : from(follower), first(n) {}
  MessageKind kind() const override { return custom_kind(1); }
  std::string_view name() const override { return "poll"; }
  ReplicaId sender() const override { return from; }

  ReplicaId from;
  SequenceNumber first;
};

// Returns null if the record does not decode.
inline MessagePtr decision_of(ReplicaId from, ByteView record) {
  const std::optional<StoredSlot> slot = decode_slot(record);
  return slot ? std::make_shared<Decision>(from, slot->sequence, slot->batch) : nullptr;
}

// A frame. Layout: sender u32 | "POLL" and a sequence u64, or "DECI" and a record of the archive.
inline Bytes encode(const Message& message) {
  Writer out;
  out.u32(message.sender().value);
  if (const auto* poll = dynamic_cast<const Poll*>(&message))
    return out.raw(as_bytes("POLL")).u64(poll->first.value).take();
  const auto& decision = dynamic_cast<const Decision&>(message);
  return out.raw(as_bytes("DECI")).raw(encode_slot(decision.slot, *decision.batch)).take();
}

inline std::expected<MessagePtr, RejectReason> decode(ByteView frame, const Configuration&) {
  Reader in(frame);
  const ReplicaId from(in.u32());
  const std::string_view tag = as_text(in.raw(4));
  const SequenceNumber slot(in.u64());
  if (tag == "POLL" && in.finished()) return std::make_shared<Poll>(from, slot);
  if (MessagePtr decision = tag == "DECI" ? decision_of(from, frame.subspan(8)) : nullptr) return decision;
  return std::unexpected(RejectReason::malformed);
}

}  // namespace breakwater::fixed_leader
