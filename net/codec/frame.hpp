// Code that the wire schemas share: verifying an untrusted frame, finishing our own frames, and converting the types of
// net/codec/schema/common.fbs. Internal to net/. The generated types are only declared here.
#pragma once

#include <flatbuffers/flatbuffers.h>

#include <algorithm>
#include <expected>
#include <functional>

#include "core/reject_reason.hpp"
#include "core/request.hpp"
#include "crypto/statement.hpp"

namespace breakwater::wire {

struct Digest32;
struct Signature64;
struct Signatory;
struct SignedStatement;
struct Request;

// Increase this whenever a schema changes. A frame with a different number is refused as `other_wire_version`. The
// program fixes this number, whereas the group's configuration chooses the protocol version (<breakwater/version.hpp>).
inline constexpr std::uint16_t kWireVersion = 17;

// The largest frames that a decoder accepts, even if the transport allows more.
inline constexpr std::size_t kMaxReplicaFrameBytes = 16 * 1024 * 1024;
inline constexpr std::size_t kMaxClientFrameBytes = 512 * 1024;

// A shorter frame has no file identifier.
inline constexpr std::size_t kMinFrameBytes = sizeof(flatbuffers::uoffset_t) + flatbuffers::kFileIdentifierLength;

// To estimate a builder's initial size: the overhead of a message's envelope, and that of each element.
inline constexpr std::size_t kTableOverheadBytes = 512, kElementOverheadBytes = 64;

// Verifies `frame` as a whole, and only then returns `read(envelope)`, which is a std::expected with a RejectReason.
// The envelope is valid only during that call.
template <class Envelope, class Read>
std::invoke_result_t<Read, const Envelope&> read_frame(ByteView frame, const char* identifier, std::uint32_t max_tables,
                                                       Read read) {
  if (frame.size() > kMaxReplicaFrameBytes) return std::unexpected(RejectReason::oversized);
  // Generated accessors read in place. The real transport delivers aligned bytes, so only other callers need a copy.
  Bytes aligned;
  if (reinterpret_cast<std::uintptr_t>(frame.data()) % alignof(std::uint64_t) != 0) {
    aligned.assign(frame.begin(), frame.end());
    frame = aligned;
  }
  flatbuffers::Verifier::Options options;
  options.max_depth = 8;
  // A frame may have at most one table for every four bytes.
  options.max_tables = static_cast<std::uint32_t>(std::min<std::size_t>(max_tables, frame.size() / 4));
  flatbuffers::Verifier verifier(frame.data(), frame.size(), options);
  if (!verifier.VerifyBuffer<Envelope>(identifier)) return std::unexpected(RejectReason::malformed);
  const auto* envelope = flatbuffers::GetRoot<Envelope>(frame.data());
  if (envelope->protocol() != kWireVersion) return std::unexpected(RejectReason::other_wire_version);
  return read(*envelope);
}

Bytes take_frame(const flatbuffers::FlatBufferBuilder& builder);

// Puts a message into the envelope of its schema, and returns the frame. flatc generates MessageTraits and the two
// envelope functions in each schema's namespace.
template <template <class> class MessageTraits>
struct Seal {
  template <class T>
  Bytes operator()(flatbuffers::FlatBufferBuilder& builder, flatbuffers::Offset<T> message) const {
    const auto kind = MessageTraits<T>::enum_value;
    FinishEnvelopeBuffer(builder, CreateEnvelope(builder, kWireVersion, kind, message.Union()));
    return take_frame(builder);
  }
};

// The bytes (as a view into the frame) or the size of a vector that may be absent.
ByteView view_of(const flatbuffers::Vector<std::uint8_t>* bytes);
template <class T>
std::size_t size_of(const flatbuffers::Vector<T>* vector) {
  return vector == nullptr ? 0 : vector->size();
}
flatbuffers::Offset<flatbuffers::Vector<std::uint8_t>> put_bytes(flatbuffers::FlatBufferBuilder& builder,
                                                                 ByteView bytes);
using Digests = flatbuffers::Vector<const Digest32*>;
flatbuffers::Offset<Digests> put_digests(flatbuffers::FlatBufferBuilder& builder, std::span<const Digest> digests);
std::vector<Digest> digests_of(const Digests* digests);  // none if the vector is absent

// Returns a copy of element `i` of a vector of structs. We never read such an element in place.
template <class Struct>
Struct element(const flatbuffers::Vector<const Struct*>& vector, std::size_t i) {
  Struct out;
  std::memcpy(static_cast<void*>(&out), vector.Data() + i * sizeof(Struct), sizeof(Struct));
  return out;
}

Digest32 to_wire(const Digest& digest);
Signature64 to_wire(const Signature& signature);
Signatory to_wire(const breakwater::Signatory& signatory);
SignedStatement to_wire(const breakwater::SignedStatement& signed_statement);
flatbuffers::Offset<Request> to_wire(flatbuffers::FlatBufferBuilder& builder, const breakwater::Request& request);

Digest from_wire(const Digest32& digest);
Signature from_wire(const Signature64& signature);
// `malformed` for a role or a kind that does not exist.
std::expected<breakwater::Signatory, RejectReason> from_wire(const Signatory& signatory);
std::expected<breakwater::SignedStatement, RejectReason> from_wire(const SignedStatement& signed_statement);
// Recomputes the digest. A body that is not a canonical list of commands is `malformed`.
// `refuses`, if given, can reject the request before any work is spent on its body.
using Refuses = std::function<std::optional<RejectReason>(const RequestHead&)>;
std::expected<RequestPtr, RejectReason> from_wire(const Request& request, const Refuses& refuses = nullptr);

}  // namespace breakwater::wire
