// Encodes and decodes the frames of state transfer, for any engine. Pure functions; any thread.
#pragma once

#include <expected>
#include <memory>

#include "core/engine/transfer_messages.hpp"
#include "core/reject_reason.hpp"

namespace breakwater {

// Refusals: `malformed`, `oversized`, `other_wire_version`, and `unexpected_message` for an unknown message.
Bytes encode_frame(const TransferMessage& message);
bool is_transfer_frame(ByteView frame);
std::expected<std::shared_ptr<const TransferMessage>, RejectReason> decode_transfer_frame(ByteView frame);

}  // namespace breakwater
