// The part of the PBFT settings that replicas, the audit and offline checks share.
#pragma once

#include "pbft/config.hpp"
#include "replica/reconfig/chain.hpp"

namespace breakwater::audit {

// Returns the settings by which certificates and evidence of this configuration are checked. `group` is the group's id.
pbft::Config verification_config(const Digest& group, const ChainEntry& chain_entry);

}  // namespace breakwater::audit
