// Raft's messages as frames. Pure functions; any thread.
#pragma once

#include <expected>

#include "core/reject_reason.hpp"
#include "raft/messages.hpp"

namespace breakwater {

// Refusals: `malformed`, `oversized`, `unexpected_message` (another protocol number, an unknown message).
Bytes encode_frame(const raft::RaftMessage& message);
std::expected<raft::RaftMessagePtr, RejectReason> decode_raft_frame(ByteView frame);

}  // namespace breakwater
