// Encodes and decodes the frames of the messages about configurations. Anybody may send one, so all input is hostile.
#include "replica/reconfig/codec/codec.hpp"

#include "net/codec/frame.hpp"
#include "schema/reconfig_generated.h"

namespace breakwater {

Bytes encode_chain_frame(const ChainMessage::Body& body) {
  const Bytes bytes = encode(body);
  flatbuffers::FlatBufferBuilder builder(bytes.size() + 64);
  const auto envelope = wire::reconfig::CreateEnvelope(builder, wire::kWireVersion, wire::put_bytes(builder, bytes));
  wire::reconfig::FinishEnvelopeBuffer(builder, envelope);
  return wire::take_frame(builder);
}

bool is_chain_frame(ByteView frame) {
  return frame.size() >= wire::kMinFrameBytes && wire::reconfig::EnvelopeBufferHasIdentifier(frame.data());
}

std::expected<ChainMessage::Body, RejectReason> decode_chain_frame(ByteView frame) {
  constexpr std::size_t kMaxFraming = 64;
  const auto read_body = [&](const wire::reconfig::Envelope& in) -> std::expected<ChainMessage::Body, RejectReason> {
    const ByteView bytes = wire::view_of(in.body());
    if (frame.size() > bytes.size() + kMaxFraming) return std::unexpected(RejectReason::oversized);
    if (auto body = decode_chain_body(bytes)) return std::move(*body);
    return std::unexpected(RejectReason::malformed);
  };
  return wire::read_frame<wire::reconfig::Envelope>(frame, wire::reconfig::EnvelopeIdentifier(), 1, read_body);
}

}  // namespace breakwater
