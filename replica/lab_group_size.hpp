// The lab may run a group too small to survive a Byzantine replica, to show why. `init` and `group change` refuse one.
#pragma once

#include "replica/engine_descriptor.hpp"

namespace breakwater {

inline std::uint32_t min_lab_replicas(const EngineDescriptor& engine) {
  return engine.quorums == Quorums::byzantine ? 3 : engine.min_replicas;
}

}  // namespace breakwater
