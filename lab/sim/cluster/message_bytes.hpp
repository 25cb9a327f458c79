// The approximate size of a message on the wire. It decides how long the message takes on a thin link.
#pragma once

#include "core/engine/message.hpp"

namespace breakwater::sim {

std::size_t message_bytes(const Message& message);

}  // namespace breakwater::sim
