#include "booking/bookings.hpp"

#include "core/bytes.hpp"

namespace breakwater::booking {

std::optional<Booking> Bookings::find(std::string_view id) const {
  const std::optional<BookingRow> row = table_.find(id);
  return row ? std::optional(at(*row)) : std::nullopt;
}

Booking Bookings::at(BookingRow row) const {
  Reader in(table_.value(row));
  const auto u32 = [&in] { return static_cast<std::uint32_t>(in.varint(UINT32_MAX)); };
  Booking booking{BookingId(table_.key(row)), {}, {}};
  booking.state = static_cast<BookingState>(in.varint(static_cast<std::uint8_t>(BookingState::waiting)));
  booking.owner = ClientId(u32());
  booking.hold_seconds = u32();
  booking.expires_us = in.varint();
  while (!in.failed() && in.remaining() > 0) booking.legs.push_back({u32(), u32()});
  if (in.failed() || booking.state < BookingState::held) booking.legs.clear();
  return booking;
}

BookingRow Bookings::save(const Booking& booking) {
  Writer out;
  out.varint(static_cast<std::uint8_t>(booking.state)).varint(booking.owner.value);
  out.varint(booking.hold_seconds).varint(booking.expires_us);
  for (const Leg& leg : booking.legs) out.varint(leg.voyage).varint(leg.suite);
  return table_.put(booking.id, out.bytes());
}

}  // namespace breakwater::booking
