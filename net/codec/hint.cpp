// Echoes and request authenticators. Anybody may send them.
#include "net/codec/hint.hpp"

#include "net/codec/frame.hpp"
#include "schema/hint_generated.h"

namespace breakwater {

namespace {

constexpr std::size_t kMaxBytes = 144;

template <class T>
Bytes seal(flatbuffers::FlatBufferBuilder& builder, flatbuffers::Offset<T> message) {
  const auto kind = wire::hint::MessageTraits<T>::enum_value;
  FinishEnvelopeBuffer(builder, CreateEnvelope(builder, wire::kWireVersion, kind, message.Union()));
  return wire::take_frame(builder);
}

std::expected<Hint, RejectReason> read_hint(const wire::hint::Envelope& in) {
  if (const auto* auth = in.message_as_RequestAuth())
    return RequestAuth{RequestNumber(auth->number()), wire::from_wire(*auth->fingerprint())};
  const auto* echo = in.message_as_Echo();
  if (echo == nullptr) return std::unexpected(RejectReason::unexpected_message);
  Echo read{echo->sent(), echo->is_answer(), std::nullopt, echo->sync_us()};
  if (echo->root() != nullptr) read.state = StateRoot{SequenceNumber(echo->slot()), wire::from_wire(*echo->root())};
  return read;
}

}  // namespace

Bytes encode_frame(const Echo& echo) {
  flatbuffers::FlatBufferBuilder builder(kMaxBytes);
  const StateRoot state = echo.state.value_or(StateRoot{});
  const wire::Digest32 root = wire::to_wire(state.root);
  return seal(builder, wire::hint::CreateEcho(builder, echo.sent, echo.is_answer, state.slot.value,
                                              echo.state ? &root : nullptr, echo.sync_us));
}

Bytes encode_frame(const RequestAuth& request_auth) {
  flatbuffers::FlatBufferBuilder builder(kMaxBytes);
  const wire::Digest32 fingerprint = wire::to_wire(request_auth.fingerprint);
  return seal(builder, wire::hint::CreateRequestAuth(builder, request_auth.number.value, &fingerprint));
}

std::optional<Hint> decode_hint_frame(ByteView frame) {
  if (frame.size() < wire::kMinFrameBytes || frame.size() > kMaxBytes ||
      !wire::hint::EnvelopeBufferHasIdentifier(frame.data()))
    return std::nullopt;
  const auto hint = wire::read_frame<wire::hint::Envelope>(frame, wire::hint::EnvelopeIdentifier(), 2, read_hint);
  return hint ? std::optional(*hint) : std::nullopt;
}

}  // namespace breakwater
