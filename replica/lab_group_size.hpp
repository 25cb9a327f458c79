// The smallest group that the lab may run. To show why, it may be too small to survive a liar; `init` refuses that.
#pragma once

#include "replica/engine_descriptor.hpp"

namespace breakwater {

inline std::uint32_t min_lab_replicas(const EngineDescriptor& engine) {
  return engine.quorums == Quorums::byzantine ? 3 : engine.min_replicas;
}

}  // namespace breakwater
