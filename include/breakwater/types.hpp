// Byte strings and identifiers. All of them are plain values: copy them freely, on any thread.
#pragma once

#include <compare>
#include <cstdint>
#include <span>
#include <string_view>
#include <vector>

namespace breakwater {

// A byte string that owns its bytes.
using Bytes = std::vector<std::uint8_t>;
// A view of bytes that something else owns. It is valid as long as those bytes are.
using ByteView = std::span<const std::uint8_t>;

// Views the characters of `text` as bytes, without copying them.
inline ByteView as_bytes(std::string_view text) {
  return {reinterpret_cast<const std::uint8_t*>(text.data()), text.size()};
}
// Copies the characters of `text`.
inline Bytes to_bytes(std::string_view text) { return {text.begin(), text.end()}; }
// Views `bytes` as characters, without copying them or checking their encoding.
inline std::string_view as_text(ByteView bytes) { return {reinterpret_cast<const char*>(bytes.data()), bytes.size()}; }

// An unsigned number of type `Rep` that converts to no other kind of number. `Tag` names the kind.
template <class Tag, class Rep>
struct StrongId {
  Rep value{};

  constexpr StrongId() = default;
  constexpr explicit StrongId(Rep v) : value(v) {}
  constexpr auto operator<=>(const StrongId&) const = default;
  // These return value + 1 and value + n. The caller guarantees that the sum fits `Rep`.
  constexpr StrongId next() const { return StrongId(static_cast<Rep>(value + 1)); }
  constexpr StrongId plus(Rep n) const { return StrongId(static_cast<Rep>(value + n)); }
};

// A slot of the replicated log: PBFT's sequence number, and Raft's index. Slots begin at 1; 0 is "before the first".
using SequenceNumber = StrongId<struct SequenceNumberTag, std::uint64_t>;
// The `id` of a [[replica]] in cluster.toml.
using ReplicaId = StrongId<struct ReplicaIdTag, std::uint32_t>;
// The `id` of a [[client]] in cluster.toml.
using ClientId = StrongId<struct ClientIdTag, std::uint32_t>;
// Numbers the signed requests of one client, like the timestamp in PBFT (OSDI '99, §4.1). Each executes at most once.
using RequestNumber = StrongId<struct RequestNumberTag, std::uint64_t>;
// Microseconds since the Unix epoch, as the primary or leader proposed them for a slot. All replicas see the same value
// (OSDI '99, §4.6). Zero means that there is none, as in a null request.
using AgreedTime = StrongId<struct AgreedTimeTag, std::uint64_t>;

}  // namespace breakwater
