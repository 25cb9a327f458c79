// PBFT's EngineDescriptor: the settings, limits and factories through which shared code uses this engine.
#pragma once

#include "pbft/config.hpp"
#include "replica/engine_descriptor.hpp"

namespace breakwater::pbft {

extern const EngineDescriptor kDescriptor;

// Returns the settings by which certificates and evidence of this configuration are checked. `group` is the group's id.
Config verification_config(const Digest& group, const ChainEntry& chain_entry);

// The descriptor's scope_of and trace_of. pbft/tracing.cpp defines them.
std::optional<MessageScope> message_scope(const Message& message);
std::optional<MessageTrace> message_trace(const Message& message);

}  // namespace breakwater::pbft
