// Encodes PBFT's messages as network frames, and decodes them. Pure functions; any thread.
#pragma once

#include <expected>

#include "core/reject_reason.hpp"
#include "pbft/limits.hpp"
#include "pbft/messages.hpp"

namespace breakwater {

// Digests are recomputed on decoding; nothing is authenticated yet. Refusals: `malformed`,
// `oversized`, `wrong_kind` (a statement of another kind than its message), `sender_mismatch` (a replica's message
// signed as a client), `unexpected_message` (another protocol number, an unknown message).
Bytes encode_frame(const pbft::PbftMessage& message);
// `limits` are the group's limits. A longer body is refused before it is read.
std::expected<pbft::PbftMessagePtr, RejectReason> decode_pbft_frame(
    ByteView frame, const pbft::BodyLimits& limits = pbft::kMaxBodyLimits);

}  // namespace breakwater
