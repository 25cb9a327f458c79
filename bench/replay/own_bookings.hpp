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

  // Earlier runs have executed so many lines. The bookings of the `doubtful` first ones do not count as the file's.
  void note_earlier(std::size_t lines, std::size_t doubtful);
  // Returns true once for each id that must be looked up with booking::Show.
  bool take_look_up(std::uint32_t line);
  void on_look_up(std::uint32_t line, const booking::Result& result);

  enum class Verdict : std::uint8_t { send, refuse, wait };
  // Lines with the same `sequence` are sure to execute in the order in which they are sent.
  Verdict judge(std::uint32_t line, std::uint64_t sequence) const;
  void on_sent(std::uint32_t line, std::uint64_t sequence);
  // Call it in the order of on_sent().
  void on_result(std::uint32_t line, const booking::Result& result);

  // A reservation may meet a booking with its id, voyage, class and desk that is not the file's. A later run could not
  // tell that from one of its own. This counts the lines up to the last such reservation that was sent.
  std::size_t doubtful_lines() const { return doubtful_lines_; }

 private:
  enum class Holder : std::uint8_t { not_asked, asked, nobody, file, other };
  struct Booking {
    Holder holder = Holder::not_asked;
    std::uint32_t made_by = 0;                         // the line, if the file holds it
    std::uint32_t in_flight = 0, last_sent = 0;        // all lines in flight name one voyage and class
    std::uint64_t sequence = 0;                        // of those lines
    std::vector<std::uint32_t> earlier = {};           // the reservations of an earlier run
    std::unique_ptr<booking::BookingView> other = {};  // as it was looked up, if it is not the file's

    bool is_looked_up() const { return holder != Holder::not_asked && holder != Holder::asked; }
  };

  bool is_like(std::uint32_t line, const booking::BookingView& view) const;

  const Trace& trace_;
  const ClientId desk_;
  std::unordered_map<std::uint32_t, Booking> bookings_;  // by Trace::changed_booking()
  std::size_t doubtful_lines_ = 0;
};

}  // namespace breakwater
