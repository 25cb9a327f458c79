// PBFT, as the rest of the program sees it.
#pragma once

#include "pbft/config.hpp"
#include "replica/engine_descriptor.hpp"

namespace breakwater::pbft {

extern const EngineDescriptor kDescriptor;

// Returns the settings by which certificates and evidence of this configuration are checked. `group` is the group's id.
Config verification_config(const Digest& group, const ChainEntry& chain_entry);

}  // namespace breakwater::pbft
