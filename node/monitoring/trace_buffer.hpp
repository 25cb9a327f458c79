// Keeps the latest trace events of a live replica, for a gateway that asks for them in its status queries.
#pragma once

#include <ostream>

#include "net/codec/client.hpp"
#include "node/events/ring_buffer.hpp"
#include "node/events/tracer.hpp"
#include "node/os/clocks.hpp"

namespace breakwater {

// One thread. `machine` must outlive it.
class TraceBuffer {
 public:
  static constexpr const char* kFileName = "trace.jsonl";  // in a replica's data directory

  // With a `file`, which must outlive it, the replica traces every slot, and also writes each event there.
  TraceBuffer(ReplicaId self, Clocks clocks, const StateMachine& machine, std::ostream* file);

  events::Tracer& tracer() { return tracer_; }
  // The number of the first event. It comes from the clock, so the numbers go on after a restart.
  std::uint64_t first() const { return first_; }
  // Returns the events that `question` asks for, as lines of JSON. `executed` is the last executed slot.
  std::string read(const EventQuery& question, SequenceNumber executed) const;
  void add(const events::Event& event);
  bool traces_all_slots() const { return file_ != nullptr; }

 private:
  const ReplicaId self_;
  Clocks clocks_;
  const booking::BookingMachine* bookings_;  // null for another service
  const std::uint64_t first_;
  std::uint64_t last_ = first_ - 1;
  events::RingBuffer ring_;
  std::ostream* const file_;
  events::Tracer tracer_;
};

}  // namespace breakwater
