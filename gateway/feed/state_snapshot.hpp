// A copy of a learner's state, from which a reader of the change feed can begin.
#pragma once

#include "booking/state_events.hpp"
#include "gateway/feed/event_text.hpp"

namespace breakwater::feed {

// A plain value, about as large as the state. Several threads may read it.
struct StateSnapshot {
  booking::BookingMachine machine;
  ClientNames client_names;
  EventId end;      // the position from which a reader continues
  AgreedTime time;  // this host's clock when the copy was made

  // One of its booking::StateEvents as a line of JSON. It has no id.
  std::string line_of(const booking::Event& event) const { return event_json(event, {end.slot}, time, client_names); }
};

}  // namespace breakwater::feed
