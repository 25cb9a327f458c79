// The approximate size of a message on the wire. Both the sender and the receiver pay for this size.
#pragma once

#include "core/engine.hpp"

namespace breakwater::sim {

std::size_t message_bytes(const Message& message);

}  // namespace breakwater::sim
