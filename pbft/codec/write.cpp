// Encodes the frames that PBFT replicas exchange. Each FlatBuffers offset is created in its own statement. Otherwise
// the bytes would depend on the order in which arguments are evaluated.
#include "core/assert.hpp"
#include "net/codec/frame.hpp"
#include "pbft/codec/codec.hpp"
#include "schema/pbft_generated.h"

namespace breakwater {

namespace {

using flatbuffers::FlatBufferBuilder;
using wire::put_bytes;

constexpr wire::Seal<wire::pbft::MessageTraits> seal;

Bytes write(const pbft::PrePrepare& m) {
  FlatBufferBuilder builder(wire::kTableOverheadBytes + (m.batch == nullptr ? 0 : m.batch->encoded.size()));
  flatbuffers::Offset<flatbuffers::Vector<std::uint8_t>> batch;
  if (m.batch != nullptr) batch = put_bytes(builder, m.batch->encoded);
  const auto header = wire::to_wire(m.header);
  return seal(builder, wire::pbft::CreatePrePrepare(builder, &header, batch));
}

Bytes write(const pbft::Prepare& m) {
  FlatBufferBuilder builder(wire::kTableOverheadBytes);
  const auto header = wire::to_wire(m.header);
  const auto primary = wire::to_wire(m.primary);
  const auto signature = wire::to_wire(m.primary_signature);
  return seal(builder, wire::pbft::CreatePrepare(builder, &header, &primary, &signature));
}

// Writes a message that consists only of its statement. `create` makes its table.
Bytes write_vote(const pbft::PbftMessage& m, auto create) {
  FlatBufferBuilder builder(wire::kTableOverheadBytes);
  const auto header = wire::to_wire(static_cast<const pbft::StatementMessage&>(m).header);
  return seal(builder, create(builder, &header));
}

// Writes a message that consists of a statement and a body.
Bytes write(const auto& m, auto create) {
  FlatBufferBuilder builder(wire::kTableOverheadBytes + m.encoded_body.size());
  const auto body = put_bytes(builder, m.encoded_body);
  const auto header = wire::to_wire(m.header);
  return seal(builder, create(builder, &header, body));
}

Bytes write(const pbft::Status& m) {
  FlatBufferBuilder builder(wire::kTableOverheadBytes);
  std::vector<wire::pbft::SlotStatus> slots;
  slots.reserve(m.slots.size());
  for (const pbft::Status::Slot& slot : m.slots) slots.emplace_back(slot.sequence.value, slot.has);
  std::vector<std::uint32_t> view_changes;
  view_changes.reserve(m.view_changes.size());
  for (ReplicaId id : m.view_changes) view_changes.push_back(id.value);
  const auto slots_at = builder.CreateVectorOfStructs(slots);
  const auto view_changes_at = builder.CreateVector(view_changes);
  const auto wanted_at = wire::put_digests(builder, m.wanted_batches);
  return seal(builder,
              wire::pbft::CreateStatus(builder, m.from.value, m.view.value, m.view_changing, m.stable_checkpoint.value,
                                       m.decided.value, slots_at, view_changes_at, wanted_at, m.fetching,
                                       m.suspects_primary, m.declines_lead, m.clock.value, m.number, m.echo, m.window));
}

Bytes write(const pbft::RelayedRequest& m) {
  FlatBufferBuilder builder(wire::kTableOverheadBytes + m.request->body.size());
  const auto request = wire::to_wire(builder, *m.request);
  return seal(builder, wire::pbft::CreateRelayedRequest(builder, m.from.value, request));
}

Bytes write(const pbft::BatchBody& m) {
  FlatBufferBuilder builder(wire::kTableOverheadBytes + m.batch->encoded.size());
  const auto batch = put_bytes(builder, m.batch->encoded);
  return seal(builder, wire::pbft::CreateBatchBody(builder, m.from.value, batch));
}

Bytes write(const pbft::DecidedSlot& m) {
  const Bytes archived = pbft::encode_archived(m.commits, m.batch);
  FlatBufferBuilder builder(wire::kTableOverheadBytes + archived.size());
  const auto bytes = put_bytes(builder, archived);
  return seal(builder, wire::pbft::CreateDecidedSlot(builder, m.from.value, bytes));
}

Bytes write(const pbft::StableCheckpoint& m) {
  Writer certificate;
  encode(certificate, m.votes);
  FlatBufferBuilder builder(wire::kTableOverheadBytes);
  const auto bytes = put_bytes(builder, certificate.take());
  return seal(builder, wire::pbft::CreateStableCheckpoint(builder, m.from.value, bytes));
}

Bytes write(const pbft::Proof& m) {
  FlatBufferBuilder builder(wire::kTableOverheadBytes + m.body.size());
  const auto body = put_bytes(builder, m.body);
  const auto first = wire::to_wire(m.first);
  const auto second = wire::to_wire(m.second);
  return seal(builder, wire::pbft::CreateProof(builder, m.from.value, &first, &second, body));
}

}  // namespace

Bytes encode_frame(const pbft::PbftMessage& message) {
  using pbft::MessageKind;
  switch (message.kind()) {
    case MessageKind::pre_prepare: return write(static_cast<const pbft::PrePrepare&>(message));
    case MessageKind::prepare: return write(static_cast<const pbft::Prepare&>(message));
    case MessageKind::commit: return write_vote(message, wire::pbft::CreateCommit);
    case MessageKind::checkpoint: return write_vote(message, wire::pbft::CreateCheckpoint);
    case MessageKind::view_change:
      return write(static_cast<const pbft::ViewChange&>(message), wire::pbft::CreateViewChange);
    case MessageKind::new_view: return write(static_cast<const pbft::NewView&>(message), wire::pbft::CreateNewView);
    case MessageKind::status: return write(static_cast<const pbft::Status&>(message));
    case MessageKind::relayed_request: return write(static_cast<const pbft::RelayedRequest&>(message));
    case MessageKind::batch_body: return write(static_cast<const pbft::BatchBody&>(message));
    case MessageKind::decided_slot: return write(static_cast<const pbft::DecidedSlot&>(message));
    case MessageKind::stable_checkpoint: return write(static_cast<const pbft::StableCheckpoint&>(message));
    case MessageKind::proof: return write(static_cast<const pbft::Proof&>(message));
    case MessageKind::view_change_header: return write_vote(message, wire::pbft::CreateViewChangeHeader);
    default: break;
  }
  BW_ASSERT(false);
  return {};
}

}  // namespace breakwater
