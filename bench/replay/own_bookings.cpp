#include "bench/replay/own_bookings.hpp"

#include <algorithm>

namespace breakwater {

void OwnBookings::note_earlier(std::size_t lines, std::size_t doubtful) {
  doubtful_lines_ = doubtful;
  for (auto line = static_cast<std::uint32_t>(doubtful); line < lines; ++line) {
    const std::optional<std::uint32_t> key = trace_.changed_booking(line);
    if (key && trace_.reserves(line)) bookings_[*key].earlier.push_back(line);
  }
}

bool OwnBookings::take_look_up(std::uint32_t line) {
  const std::optional<std::uint32_t> key = trace_.changed_booking(line);
  if (!key || bookings_[*key].holder != Holder::not_asked) return false;
  bookings_[*key].holder = Holder::asked;
  return true;
}

bool OwnBookings::is_like(std::uint32_t line, const booking::BookingView& view) const {
  const TraceEvent event = trace_.event(line);
  return view.owner == desk_ && view.voyages == event.voyages && view.suite_class == event.suite_class;
}

void OwnBookings::on_look_up(std::uint32_t line, const booking::Result& result) {
  Booking& known = bookings_.at(*trace_.changed_booking(line));
  const bool is_free =
      result.reason == booking::Reason::unknown_booking || result.reason == booking::Reason::hold_expired;
  known.holder = is_free ? Holder::nobody : Holder::other;
  const auto* const view = std::get_if<booking::BookingView>(&result.view);
  if (view == nullptr) return;

  const auto made = std::ranges::find_if(known.earlier, [&](std::uint32_t other) { return is_like(other, *view); });
  if (made == known.earlier.end()) known.other = std::make_unique<booking::BookingView>(*view);
  else std::tie(known.holder, known.made_by) = std::pair(Holder::file, *made);
}

// A line may follow others in flight if they all name the same voyage and class, and nobody else has the id. If the
// reservation among them is refused, the group then refuses this line too.
OwnBookings::Verdict OwnBookings::judge(std::uint32_t line, std::uint64_t sequence) const {
  const std::optional<std::uint32_t> key = trace_.changed_booking(line);
  if (!key) return Verdict::send;
  const auto found = bookings_.find(*key);
  if (found == bookings_.end() || !found->second.is_looked_up()) return Verdict::wait;

  const Booking& known = found->second;
  const bool is_in_flight = known.in_flight > 0;
  if (is_in_flight &&
      (known.sequence != sequence || known.holder == Holder::other || !trace_.have_same_place(known.last_sent, line)))
    return Verdict::wait;
  if (trace_.reserves(line)) return Verdict::send;
  const bool is_own = known.holder == Holder::file ? trace_.have_same_place(known.made_by, line) : is_in_flight;
  return is_own ? Verdict::send : Verdict::refuse;
}

void OwnBookings::on_sent(std::uint32_t line, std::uint64_t sequence) {
  const std::optional<std::uint32_t> key = trace_.changed_booking(line);
  if (!key) return;
  Booking& known = bookings_.at(*key);
  ++known.in_flight;
  known.last_sent = line;
  known.sequence = sequence;
  if (known.other && trace_.reserves(line) && is_like(line, *known.other)) doubtful_lines_ = line + 1;
}

void OwnBookings::on_result(std::uint32_t line, const booking::Result& result) {
  const std::optional<std::uint32_t> key = trace_.changed_booking(line);
  if (!key) return;
  Booking& known = bookings_.at(*key);
  --known.in_flight;

  if (trace_.reserves(line) && result.accepted) {
    known.holder = Holder::file;
    known.made_by = line;
  } else if (result.reason == booking::Reason::booking_exists) {
    if (known.holder != Holder::file) known.holder = Holder::other;
  } else if (result.reason == booking::Reason::unknown_booking || (result.accepted && trace_.cancels(line))) {
    known.holder = Holder::nobody;
  }
}

}  // namespace breakwater
