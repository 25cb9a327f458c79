// The event that tells how a replica is. The gateway and the simulator both make it here, so it has the same fields.
#pragma once

#include "net/codec/status.hpp"
#include "node/events/event.hpp"

namespace breakwater::events {

// `missed` counts the events of that replica which its watcher has not passed on.
Event status_event(const StatusReport& report, std::uint64_t ms, std::uint64_t missed);

}  // namespace breakwater::events
