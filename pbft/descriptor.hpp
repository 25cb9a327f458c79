// PBFT's EngineDescriptor: the settings, limits and factories through which shared code uses this engine.
#pragma once

#include "pbft/config.hpp"
#include "replica/engine_descriptor.hpp"

namespace breakwater::pbft {

extern const EngineDescriptor kDescriptor;

// Returns the settings by which certificates and evidence of this configuration are checked. `group` is the group's id.
Config verification_config(const Digest& group, const ChainEntry& chain_entry);

}  // namespace breakwater::pbft
