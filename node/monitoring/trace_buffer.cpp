#include "node/monitoring/trace_buffer.hpp"

namespace breakwater {

TraceBuffer::TraceBuffer(ReplicaId self, Clocks clocks, const StateMachine& machine, std::ostream* file)
    : self_(self),
      clocks_(std::move(clocks)),
      bookings_(dynamic_cast<const booking::BookingMachine*>(&machine)),
      first_(clocks_.wall_ms() * 1000),
      ring_({.usual = kMaxEventsInReport * 3 / 4, .notable = kMaxEventsInReport / 8, .bytes = kMaxEventBytes / 3}),
      file_(file),
      tracer_(
          self, file_ != nullptr ? events::Tracer::Slots::all : events::Tracer::Slots::sampled,
          [this] { return clocks_.wall_ms(); }, [this](const events::Event& event) { add(event); }) {}

// Flushes each line at once, because a scenario may kill the process.
void TraceBuffer::add(const events::Event& event) {
  ring_.add(event, ++last_);
  if (file_ != nullptr) *file_ << events::line_of(event, last_) << std::endl;
}

// The `suites` event is built for each query, and has the number 0.
std::string TraceBuffer::read(const EventQuery& question, SequenceNumber executed) const {
  std::vector<const events::RingBuffer::Line*> lines;
  ring_.collect(question.after, SIZE_MAX, lines);
  std::string text = events::joined(std::move(lines));
  if (!question.with_suites || bookings_ == nullptr) return text;
  auto fields = events::suites_of(*bookings_, tracer_.voyage(), AgreedTime(clocks_.wall_ms() * 1000));
  if (!fields) return text;
  fields->emplace("slot", executed.value);
  return text + events::line_of({"suites", clocks_.wall_ms(), self_, std::move(*fields)}, 0) + "\n";
}

}  // namespace breakwater
