// Converts the booking machine's state to and from leaves. The control plane has leaves of its own.
//
//   "bc" voyage class    the count and the names of the class's suites, in natural order
//   "bb" id              the count and the names of its voyages, suite, state u8, length of the hold u32, expiry u64,
//                        owner u32. The id has no length. A booking that waits has its class in place of the suite, and
//                        its ticket in place of the expiry.
//   "bt" page            tombstones: see core/expiring_table.hpp
//   "bx" voyage suite    the byte 1: this suite is closed
//   "bv" voyage          the byte 1: this voyage is closed
#include <algorithm>
#include <utility>

#include "booking/booking_machine.hpp"
#include "booking/fields.hpp"

namespace breakwater::booking {

namespace {

Bytes booking_key(const BookingId& id) {
  Writer out;
  out.reserve(2 + id.size());
  return out.u8('b').u8('b').raw(as_bytes(id)).take();
}

}  // namespace

Bytes BookingMachine::class_key(const std::string& voyage, const std::string& suite_class) {
  return Writer().u8('b').u8('c').text(voyage).text(suite_class).take();
}

Bytes BookingMachine::closed_suite_key(const std::string& voyage, const std::string& suite) {
  return Writer().u8('b').u8('x').text(voyage).text(suite).take();
}

Bytes BookingMachine::closed_voyage_key(const std::string& voyage) {
  return Writer().u8('b').u8('v').text(voyage).take();
}

std::uint16_t BookingMachine::bucket_of(const BookingId& id) {
  return static_cast<std::uint16_t>(state_bucket(booking_key(id)));
}

std::vector<Bytes> BookingMachine::take_changed() {
  changed_.merge(control_.take_changed());
  std::vector<Bytes> keys(changed_.begin(), changed_.end());
  keys.reserve(changed_.size() + changes());
  for (Bytes& key : tombstones_.take_changed()) keys.push_back(std::move(key));
  for (const BookingId& id : dirty_) {
    Booking* const booking = bookings_.find(id);
    if (booking == nullptr || std::exchange(booking->change, Change::none) == Change::none) continue;
    keys.push_back(booking_key(id));
  }
  for (const BookingId& id : gone_) keys.push_back(booking_key(id));
  std::ranges::sort(keys);
  changed_.clear();
  dirty_.clear();
  gone_.clear();
  changes_ = 0;
  return keys;
}

std::optional<Bytes> BookingMachine::leaf(ByteView key) const {
  if (ControlPlane::owns(key)) return control_.leaf(key);
  if (tombstones_.owns(key)) return tombstones_.leaf(key);
  Reader in(key);
  in.u8();
  Writer out;
  const std::uint8_t kind = in.u8();
  if (kind == 'v' || kind == 'x') {
    const std::string name = in.text(kMaxNameBytes);
    bool is_closed = inventory_.closed().contains(name);
    if (kind == 'x') {
      const Voyage* const voyage = inventory_.find_voyage(name);
      const auto suite = voyage == nullptr ? std::nullopt : voyage->find_suite(in.text(kMaxNameBytes));
      is_closed = suite && voyage->suite(*suite).is_closed;
    }
    return in.finished() && is_closed ? std::optional(out.u8(1).take()) : std::nullopt;
  }
  if (kind == 'c') {
    const Voyage* const voyage = inventory_.find_voyage(in.text(kMaxNameBytes));
    const std::string class_name = in.text(kMaxNameBytes);
    if (!in.finished() || voyage == nullptr) return std::nullopt;
    const std::optional<std::uint32_t> position = voyage->find_class(class_name);
    if (!position) return std::nullopt;
    const std::vector<SuiteIndex>& suites = voyage->suite_class(*position).suites;
    out.u32(static_cast<std::uint32_t>(suites.size()));
    for (const SuiteIndex index : suites) out.text(voyage->suite(index).name);
    return out.take();
  }
  const Booking* const booking = kind == 'b' ? bookings_.find(as_text(key.subspan(2))) : nullptr;
  if (booking == nullptr) return std::nullopt;
  const Leg& first = booking->legs.front();
  const bool waits = booking->state == BookingState::waiting;
  out.reserve(64);
  put_names(out, voyages_of(booking->legs));
  out.text(waits ? inventory_.voyage(first.voyage).suite_class(first.suite).name : inventory_.suite(first).name);
  out.u8(static_cast<std::uint8_t>(booking->state)).u32(booking->hold_seconds).u64(booking->expires_us);
  return out.u32(booking->owner.value).take();
}

bool BookingMachine::load_leaf(ByteView key, ByteView value) {
  if (ControlPlane::owns(key)) return control_.load_leaf(key, value);
  if (tombstones_.owns(key)) return tombstones_.load_leaf(key, value);
  if (key.size() < 2 || key[0] != 'b') return false;
  if (key[1] == 'c') return load_class(key.subspan(2), value);
  if (key[1] == 'v' || key[1] == 'x') return load_closure(key.subspan(1), value);
  return key[1] == 'b' && load_booking(key.subspan(2), value);
}

bool BookingMachine::load_closure(ByteView key, ByteView value) {
  Reader at(key);
  const bool is_of_suite = at.u8() == 'x';
  const std::string name = at.text(kMaxNameBytes), suite = is_of_suite ? at.text(kMaxNameBytes) : name;
  if (!at.finished() || !is_name(name) || !is_name(suite) || value.size() != 1 || value[0] != 1) return false;
  if (is_of_suite) {
    Voyage& voyage = inventory_.voyage(inventory_.find_or_add(name));
    voyage.set_closed(voyage.find_or_add_suite(suite), true);
  } else {
    if (inventory_.find(name)) return false;  // its bookings would be left without a voyage
    inventory_.close(name);
  }
  return true;
}

// Leaves arrive in any order: a class may come before or after the bookings that hold its suites. The later leaf fills
// in what is missing.
bool BookingMachine::load_class(ByteView key, ByteView value) {
  Reader at(key);
  const std::string voyage_name = at.text(kMaxNameBytes);
  const std::string suite_class = at.text(kMaxNameBytes);
  Reader in(value);
  const std::uint32_t count = in.count(kMaxSuitesPerClass, 5);
  if (!at.finished() || count == 0 || !is_name(voyage_name) || !is_name(suite_class)) return false;
  std::vector<std::string> names;
  for (std::uint32_t i = 0; i < count && !in.failed(); ++i) {
    std::string name = in.text(kMaxNameBytes);
    // Accept only what leaf() would return. Otherwise the verified root would not match this state.
    if (!is_name(name) || (i > 0 && !NaturalLess()(names.back(), name))) return false;
    names.push_back(std::move(name));
  }
  return in.finished() && inventory_.voyage(inventory_.find_or_add(voyage_name)).add_class(suite_class, names);
}

bool BookingMachine::load_booking(ByteView key, ByteView value) {
  const BookingId id(as_text(key));
  Reader in(value);
  const std::vector<std::string> voyages = get_names(in, kMaxVoyagesPerBooking);
  const std::string suite_name = get_name(in);
  const std::uint8_t state = in.u8();
  Booking booking;
  booking.state = static_cast<BookingState>(state);
  booking.hold_seconds = in.u32();
  booking.expires_us = in.u64();
  booking.owner = ClientId(in.u32());
  const bool waits = booking.state == BookingState::waiting;
  if (!in.finished() || state < 1 || state > 5 || !is_booking_id(id) || bookings_.find(id) != nullptr) return false;
  if (!detail::are_voyages(voyages) || (waits && voyages.size() > 1)) return false;
  booking.legs.reserve(voyages.size());
  for (const std::string& name : voyages) {
    const VoyageIndex at = inventory_.find_or_add(name);
    Voyage& voyage = inventory_.voyage(at);
    booking.legs.push_back({at, waits ? voyage.find_or_add_class(suite_name) : voyage.find_or_add_suite(suite_name)});
  }
  if (waits) {
    const auto [at, position] = booking.legs.front();
    inventory_.voyage(at).join_waitlist(position, {booking.expires_us, id});
  } else if (booking.state == BookingState::expired) {
    expired_.emplace(booking.expires_us, id);
  } else {
    const auto is_taken = [this](const Leg& leg) { return inventory_.suite(leg).booking.has_value(); };
    if (std::ranges::any_of(booking.legs, is_taken)) return false;  // two bookings claim it
    occupy(booking.legs, id);
    if (booking.state == BookingState::held) begin_hold(id, booking);
  }
  booking.bucket = bucket_of(id);
  bucket_quota_.add(booking.owner, booking.bucket);
  bookings_.insert(id, std::move(booking));
  return true;
}

}  // namespace breakwater::booking
