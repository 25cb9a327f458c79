// Raft's descriptor: its name, settings, codec and factory. Shared code knows the engine only through these.
#pragma once

#include "replica/engine_descriptor.hpp"

namespace breakwater::raft {

extern const EngineDescriptor kDescriptor;

// Decides to which replicas a client sends its requests. A client does not sign them, and needs one answer. It learns
// the leader from redirections and status reports; until then, it takes any replica that answers for the leader. It
// asks all replicas until it has heard from the leader itself, and again from a timeout until the leader's next reply.
std::unique_ptr<RoutingPolicy> make_routing_policy(const Quorums& quorums);

// The descriptor's scope_of and trace_of. raft/tracing.cpp defines them.
std::optional<MessageScope> message_scope(const Message& message);
std::optional<MessageTrace> message_trace(const Message& message);

}  // namespace breakwater::raft
