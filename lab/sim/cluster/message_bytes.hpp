// Estimates a message's size on the wire, which decides how long it takes on a simulated link of low bandwidth.
#pragma once

#include "core/engine/message.hpp"

namespace breakwater::sim {

std::size_t message_bytes(const Message& message);

}  // namespace breakwater::sim
