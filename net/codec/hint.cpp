// Encodes and decodes hints: pings, and clients' notes that they sent a request. All input may be hostile.
#include "net/codec/hint.hpp"

#include "core/quorum.hpp"
#include "net/codec/frame.hpp"
#include "schema/hint_generated.h"

namespace breakwater {

namespace {

constexpr std::size_t kShortBytes = 192;  // enough for an Echo or a DirectAuth
constexpr std::size_t kMaxBytes = kShortBytes + kMaxRequestsPerBatch * sizeof(wire::hint::RelayedAuth);

constexpr wire::Seal<wire::hint::MessageTraits> seal;

DirectAuth read(const wire::hint::RequestAuth& in) {
  return {{RequestNumber(in.number()), wire::from_wire(*in.fingerprint())},
          MacKey{wire::from_wire(*in.mac_key()).bytes},
          ReplicaId(in.primary())};
}

std::expected<Hint, RejectReason> read(const wire::hint::RelayedAuths& in) {
  if (wire::size_of(in.auths()) > kMaxRequestsPerBatch) return std::unexpected(RejectReason::oversized);
  RelayedAuths auths;
  for (std::size_t i = 0; i < wire::size_of(in.auths()); ++i) {
    const wire::hint::RelayedAuth auth = wire::element(*in.auths(), i);
    if (auth.backup() >= Quorums::kIdLimit) return std::unexpected(RejectReason::malformed);
    auths.push_back({ClientId(auth.client()), ReplicaId(auth.backup()),
                     RequestAuth{RequestNumber(auth.number()), wire::from_wire(auth.fingerprint())},
                     wire::from_wire(auth.mac())});
  }
  return auths;
}

std::expected<Hint, RejectReason> read_hint(const wire::hint::Envelope& in) {
  if (const auto* auth = in.message_as_RequestAuth()) return read(*auth);
  if (const auto* auths = in.message_as_RelayedAuths()) return read(*auths);
  const auto* echo = in.message_as_Echo();
  if (echo == nullptr) return std::unexpected(RejectReason::unexpected_message);
  Echo read{echo->sent(),    echo->is_answer(),  std::nullopt,         echo->sync_us(),
            echo->process(), echo->sees_twins(), echo->round_trip_us()};
  if (echo->root() != nullptr) read.state = StateRoot{SequenceNumber(echo->slot()), wire::from_wire(*echo->root())};
  return read;
}

}  // namespace

Bytes encode_frame(const Echo& echo) {
  flatbuffers::FlatBufferBuilder builder(kShortBytes);
  const StateRoot state = echo.state.value_or(StateRoot{});
  const wire::Digest32 root = wire::to_wire(state.root);
  return seal(builder,
              wire::hint::CreateEcho(builder, echo.sent, echo.is_answer, state.slot.value, echo.state ? &root : nullptr,
                                     echo.sync_us, echo.process, echo.sees_twins, echo.round_trip_us));
}

Bytes encode_frame(const DirectAuth& auth) {
  flatbuffers::FlatBufferBuilder builder(kShortBytes);
  const wire::Digest32 fingerprint = wire::to_wire(auth.request.fingerprint);
  const wire::Digest32 key = wire::to_wire(Digest{auth.key.bytes});
  return seal(builder, wire::hint::CreateRequestAuth(builder, auth.request.number.value, &fingerprint, &key,
                                                     auth.primary.value));
}

Bytes encode_frame(const RelayedAuths& auths) {
  std::vector<wire::hint::RelayedAuth> entries;
  entries.reserve(auths.size());
  for (const RelayedAuth& auth : auths) {
    entries.emplace_back(auth.request.number.value, auth.client.value, auth.backup.value,
                         wire::to_wire(auth.request.fingerprint), wire::to_wire(auth.mac));
  }
  flatbuffers::FlatBufferBuilder builder(kShortBytes + entries.size() * sizeof(wire::hint::RelayedAuth));
  return seal(builder, wire::hint::CreateRelayedAuthsDirect(builder, &entries));
}

Digest RelayedAuth::expected_mac(const MacKey& key) const {
  Writer out;
  out.u32(client.value).u32(backup.value).u64(request.number.value).fixed(request.fingerprint);
  return breakwater::mac(key, out.bytes());
}

std::optional<Hint> decode_hint_frame(ByteView frame) {
  if (frame.size() < wire::kMinFrameBytes || frame.size() > kMaxBytes ||
      !wire::hint::EnvelopeBufferHasIdentifier(frame.data()))
    return std::nullopt;
  auto hint = wire::read_frame<wire::hint::Envelope>(frame, wire::hint::EnvelopeIdentifier(), 2, read_hint);
  return hint ? std::optional(std::move(*hint)) : std::nullopt;
}

}  // namespace breakwater
