// Encodes and decodes the frames of the messages about configurations. Pure functions; any thread.
#pragma once

#include <expected>

#include "core/reject_reason.hpp"
#include "replica/reconfig/messages.hpp"

namespace breakwater {

Bytes encode_chain_frame(const ChainMessage::Body& body);
bool is_chain_frame(ByteView frame);
std::expected<ChainMessage::Body, RejectReason> decode_chain_frame(ByteView frame);

}  // namespace breakwater
