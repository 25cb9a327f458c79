// Knows which bookings a trace has made, so that its confirmations and cancellations touch no others.
//
// Those commands name only an id, and the group lets a desk change each booking that it has ever made. So the replay
// looks an id up before it sends the id's first line, and then follows the results. It keeps only the ids that some
// line confirms or cancels.
#pragma once

#include <memory>
#include <unordered_map>

#include "bench/replay/booking_trace.hpp"

namespace breakwater {

// A line is an index into the trace, which must outlive this object. It does no I/O. One thread.
class OwnBookings {
 public:
  OwnBookings(const Trace& trace, ClientId desk) : trace_(trace), desk_(desk) {}

  // An earlier run has executed this line.
  void note_earlier(std::uint32_t line);
  // Returns true once for each id that must be looked up with booking::Show.
  bool take_look_up(std::uint32_t line);
  void on_look_up(std::uint32_t line, const booking::Result& result);

  enum class Verdict : std::uint8_t { send, refuse, wait };
  // Lines with the same `sequence` are sure to execute in the order in which they are sent.
  Verdict judge(std::uint32_t line, std::uint64_t sequence) const;
  void on_sent(std::uint32_t line, std::uint64_t sequence);
  // Call it in the order of on_sent().
  void on_result(std::uint32_t line, const booking::Result& result);

  // Whether a reservation that was sent has met a booking with its id, voyage, class and desk that is not the file's.
  // A later run would take that booking for the file's own.
  bool has_look_alike() const { return has_look_alike_; }

 private:
  enum class Holder : std::uint8_t { not_asked, asked, nobody, file, other };
  struct Booking {
    Holder holder = Holder::not_asked;
    std::uint32_t made_by = 0;                         // the line, if the file holds it
    std::uint32_t in_flight = 0, last_sent = 0;        // all lines in flight name one voyage and class
    std::uint64_t sequence = 0;                        // of those lines
    std::vector<std::uint32_t> earlier = {};           // the reservations of an earlier run
    std::unique_ptr<booking::BookingView> other = {};  // as it was looked up, if it is not the file's
  };

  bool is_like(std::uint32_t line, const booking::BookingView& view) const;

  const Trace& trace_;
  const ClientId desk_;
  std::unordered_map<std::uint32_t, Booking> bookings_;  // by Trace::changed_booking()
  bool has_look_alike_ = false;
};

}  // namespace breakwater
