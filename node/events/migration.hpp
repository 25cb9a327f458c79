// Opens the events that releases before 4.1.0 have recorded.
#pragma once

#include "node/events/event.hpp"

namespace breakwater::events {

// Whether such an event may lack this field.
bool is_later_field(std::string_view type, std::string_view name);

// Such an event has its rules and its answer only in words. This fills in their fields. The caller guarantees that the
// event has all fields of its type.
void migrate(Event& event);

}  // namespace breakwater::events
