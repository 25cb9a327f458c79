// The registry of engines. replica/engine_descriptor.hpp declares engines() and find_engine(), which read it.
#pragma once

#include "replica/engine_descriptor.hpp"

namespace breakwater {

// The engine of a new group, unless the user chooses another.
inline const EngineDescriptor& default_engine() { return *engines().front(); }

// Adds a program's own engine. Call it in main(), before any other function of Breakwater and before any thread starts.
// `engine` must live as long as the program. The program aborts if the name is taken or the descriptor is invalid.
void register_engine(const EngineDescriptor& engine);

}  // namespace breakwater
