// The Environment of a node in a real process: sockets, threads, Ed25519 and the system's randomness.
#pragma once

#include "node/environment.hpp"

namespace breakwater {

// It has no state, so any number of nodes and threads may share it.
Environment& system_environment();

}  // namespace breakwater
