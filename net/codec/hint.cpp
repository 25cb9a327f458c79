// Echoes and request authenticators. Anybody may send them.
#include "net/codec/hint.hpp"

#include "net/codec/frame.hpp"
#include "schema/hint_generated.h"

namespace breakwater {

namespace {

constexpr std::size_t kMaxBytes = 144;

template <class T>
Bytes seal(flatbuffers::FlatBufferBuilder& builder, wire::hint::Message kind, flatbuffers::Offset<T> message) {
  wire::hint::FinishEnvelopeBuffer(builder,
                                   wire::hint::CreateEnvelope(builder, wire::kWireVersion, kind, message.Union()));
  return wire::take_frame(builder);
}

}  // namespace

Bytes encode_frame(const Echo& echo) {
  flatbuffers::FlatBufferBuilder builder(kMaxBytes);
  const StateRoot state = echo.state.value_or(StateRoot{});
  const wire::Digest32 root = wire::to_wire(state.root);
  return seal(builder, wire::hint::Message::Echo,
              wire::hint::CreateEcho(builder, echo.sent, echo.is_answer, state.slot.value, echo.state ? &root : nullptr,
                                     echo.sync_us));
}

Bytes encode_frame(const RequestAuth& request_auth) {
  flatbuffers::FlatBufferBuilder builder(kMaxBytes);
  const wire::Digest32 fingerprint = wire::to_wire(request_auth.fingerprint);
  return seal(builder, wire::hint::Message::RequestAuth,
              wire::hint::CreateRequestAuth(builder, request_auth.number.value, &fingerprint));
}

std::optional<Hint> decode_hint_frame(ByteView frame) {
  if (frame.size() < wire::kMinFrameBytes || frame.size() > kMaxBytes ||
      !wire::hint::EnvelopeBufferHasIdentifier(frame.data()))
    return std::nullopt;
  const wire::AlignedFrame aligned(frame);
  const auto in = wire::open_envelope<wire::hint::Envelope>(aligned, wire::hint::EnvelopeIdentifier(), 2);
  if (!in) return std::nullopt;
  if (const auto* echo = (*in)->message_as_Echo()) {
    Echo read{echo->sent(), echo->is_answer(), std::nullopt, echo->sync_us()};
    if (echo->root() != nullptr) read.state = StateRoot{SequenceNumber(echo->slot()), wire::from_wire(*echo->root())};
    return read;
  }
  const auto* request_auth = (*in)->message_as_RequestAuth();
  if (request_auth == nullptr) return std::nullopt;
  return RequestAuth{RequestNumber(request_auth->number()), wire::from_wire(*request_auth->fingerprint())};
}

}  // namespace breakwater
