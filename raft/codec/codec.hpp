// Encodes Raft's messages as frames for the network, and decodes them. Any thread may call these functions.
#pragma once

#include <expected>

#include "core/reject_reason.hpp"
#include "raft/messages.hpp"

namespace breakwater {

Bytes encode_frame(const raft::RaftMessage& message);
// The error is `malformed`, `oversized`, or `unexpected_message` for another wire version or an unknown message.
std::expected<raft::RaftMessagePtr, RejectReason> decode_raft_frame(ByteView frame);

}  // namespace breakwater
