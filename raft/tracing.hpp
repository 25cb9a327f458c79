// Explains the messages of Raft to the dashboard and to scenarios. See EngineDescriptor::scope_of and trace_of.
#pragma once

#include "replica/tracing.hpp"

namespace breakwater::raft {

std::optional<MessageScope> message_scope(const Message& message);
std::optional<MessageTrace> message_trace(const Message& message);

}  // namespace breakwater::raft
