// The latest events of a live replica, for a gateway that asks for them with the status.
#pragma once

#include "app/events/tracer.hpp"
#include "app/events/ring_buffer.hpp"
#include "net/codec/codec.hpp"
#include "app/node/os/clocks.hpp"

namespace breakwater {

// One thread. `machine` must outlive it.
class Diary {
 public:
  Diary(ReplicaId self, Clocks clocks, const StateMachine& machine);
  Diary(const Diary&) = delete;
  Diary& operator=(const Diary&) = delete;

  events::Narrator& narrator() { return narrator_; }
  // The number of the first event. It comes from the clock, so the numbers go on after a restart.
  std::uint64_t first() const { return first_; }
  // Returns lines of events. `executed` is the slot that the machine has reached.
  std::string read(const EventQuestion& question, SequenceNumber executed) const;

 private:
  std::uint64_t now_ms() const;

  const ReplicaId self_;
  Clocks clocks_;
  const booking::BookingMachine* bookings_;  // null for another service
  const std::uint64_t first_;
  std::uint64_t last_ = first_ - 1;
  events::Ring ring_;
  events::Narrator narrator_;
};

}  // namespace breakwater
