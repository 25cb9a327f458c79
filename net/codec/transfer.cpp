// Encodes and decodes state transfer frames. It verifies a frame before reading it, and checks sizes before copying.
#include "net/codec/transfer.hpp"

#include "net/codec/frame.hpp"
#include "schema/transfer_generated.h"

namespace breakwater {

namespace {

using Decoded = std::expected<std::shared_ptr<const TransferMessage>, RejectReason>;
using flatbuffers::FlatBufferBuilder;
using wire::put_bytes;

constexpr std::uint32_t kMaxTables = 8 + kMaxStateWants + kMaxStateLeaves;

Decoded refused(RejectReason reason) { return std::unexpected(reason); }

constexpr wire::Seal<wire::transfer::MessageTraits> seal;

Bytes write(const StateRequest& m) {
  FlatBufferBuilder builder(wire::kTableOverheadBytes + m.wants.size() * wire::kElementOverheadBytes);
  std::vector<flatbuffers::Offset<wire::transfer::Want>> wants;
  for (const StateRequest::Want& want : m.wants) {
    const auto positions = builder.CreateVector(want.positions);
    wants.push_back(wire::transfer::CreateWant(builder, want.index, positions));
  }
  const auto wants_at = builder.CreateVector(wants);
  return seal(builder, wire::transfer::CreateStateRequest(builder, m.sender().value, m.id, m.checkpoint.value,
                                                          static_cast<std::uint8_t>(m.part), wants_at, m.window));
}

flatbuffers::Offset<wire::transfer::Given> write(FlatBufferBuilder& builder, const StateAnswer::Given& given) {
  std::vector<flatbuffers::Offset<wire::transfer::Leaf>> leaves;
  for (const StateAnswer::Leaf& leaf : given.leaves) {
    const auto key = put_bytes(builder, leaf.key);
    const auto value = put_bytes(builder, leaf.value);
    leaves.push_back(wire::transfer::CreateLeaf(builder, leaf.position, key, value));
  }
  const auto digests_at = wire::put_digests(builder, given.digests);
  const auto leaves_at = builder.CreateVector(leaves);
  return wire::transfer::CreateGiven(builder, given.index, digests_at, leaves_at);
}

Bytes write(const StateAnswer& m) {
  std::size_t size = wire::kTableOverheadBytes;
  for (const StateAnswer::Given& given : m.given) {
    size += wire::kElementOverheadBytes + given.digests.size() * Digest::kSize;
    for (const StateAnswer::Leaf& leaf : given.leaves)
      size += wire::kElementOverheadBytes + leaf.key.size() + leaf.value.size();
  }
  FlatBufferBuilder builder(size);
  std::vector<flatbuffers::Offset<wire::transfer::Given>> given;
  given.reserve(m.given.size());
  for (const StateAnswer::Given& g : m.given) given.push_back(write(builder, g));
  const auto given_at = builder.CreateVector(given);
  return seal(builder, wire::transfer::CreateStateAnswer(builder, m.sender().value, m.id, m.checkpoint.value,
                                                         static_cast<std::uint8_t>(m.part), m.held, given_at));
}

bool is_known(StatePart part) { return part >= StatePart::nodes && part <= StatePart::leaves; }

// Several FlatBuffers offsets may point to the same data, so the limits count that data once for each reference.
Decoded read(const wire::transfer::StateRequest& in) {
  const auto part = static_cast<StatePart>(in.part());
  const std::size_t count = wire::size_of(in.wants());
  if (!is_known(part)) return refused(RejectReason::malformed);
  if (count > kMaxStateWants) return refused(RejectReason::oversized);
  std::vector<StateRequest::Want> wants;
  std::size_t positions = 0;
  for (std::size_t i = 0; i < count; ++i) {
    const auto* want = in.wants()->Get(static_cast<flatbuffers::uoffset_t>(i));
    positions += wire::size_of(want->positions());
    if (positions > kMaxStateLeaves) return refused(RejectReason::oversized);
    wants.push_back({want->index(), {}});
    if (want->positions() != nullptr)
      wants.back().positions.assign(want->positions()->begin(), want->positions()->end());
  }
  auto request = std::make_shared<StateRequest>(ReplicaId(in.from()), in.id(), SequenceNumber(in.checkpoint()), part,
                                                std::move(wants));
  request->window = in.window();
  return request;
}

Decoded read(const wire::transfer::StateAnswer& in, std::size_t frame_bytes) {
  const auto part = static_cast<StatePart>(in.part());
  const std::size_t count = wire::size_of(in.given());
  if (!is_known(part)) return refused(RejectReason::malformed);
  if (count > kMaxStateWants) return refused(RejectReason::oversized);
  auto answer =
      std::make_shared<StateAnswer>(ReplicaId(in.from()), in.id(), SequenceNumber(in.checkpoint()), part, in.held());
  std::size_t bytes = 0, leaves = 0;
  for (std::size_t i = 0; i < count; ++i) {
    const auto* given = in.given()->Get(static_cast<flatbuffers::uoffset_t>(i));
    StateAnswer::Given& out = answer->given.emplace_back(StateAnswer::Given{given->index(), {}, {}});
    bytes += wire::size_of(given->digests()) * Digest::kSize;
    leaves += wire::size_of(given->leaves());
    if (bytes > frame_bytes || leaves > kMaxStateLeaves) return refused(RejectReason::oversized);
    out.digests = wire::digests_of(given->digests());
    for (std::size_t l = 0; l < wire::size_of(given->leaves()); ++l) {
      const auto* leaf = given->leaves()->Get(static_cast<flatbuffers::uoffset_t>(l));
      const ByteView key = wire::view_of(leaf->key());
      const ByteView value = wire::view_of(leaf->value());
      bytes += key.size() + value.size();
      if (bytes > frame_bytes) return refused(RejectReason::malformed);  // the frame refers to one leaf many times
      out.leaves.push_back({leaf->position(), Bytes(key.begin(), key.end()), Bytes(value.begin(), value.end())});
    }
  }
  return answer;
}

}  // namespace

Bytes encode_frame(const TransferMessage& message) {
  if (const auto* request = dynamic_cast<const StateRequest*>(&message)) return write(*request);
  return write(dynamic_cast<const StateAnswer&>(message));
}

bool is_transfer_frame(ByteView frame) {
  return frame.size() >= wire::kMinFrameBytes && wire::transfer::EnvelopeBufferHasIdentifier(frame.data());
}

Decoded decode_transfer_frame(ByteView frame) {
  using wire::transfer::Envelope;
  return wire::read_frame<Envelope>(frame, wire::transfer::EnvelopeIdentifier(), kMaxTables, [&](const Envelope& in) {
    if (const auto* request = in.message_as_StateRequest()) return read(*request);
    if (const auto* answer = in.message_as_StateAnswer()) return read(*answer, frame.size());
    return refused(RejectReason::unexpected_message);
  });
}

}  // namespace breakwater
