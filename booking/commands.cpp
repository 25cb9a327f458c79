// Encodes and decodes booking commands: a kind byte, then the fields in the order of their declaration.
//
// A guard (the conditions for running a command) comes before its command, so that a truncated guarded command never
// decodes as an unguarded one. It has its own kind byte, a bit mask (1: fence, 2: epoch, 4: unless cancelled), the
// fence's job and token, and the epoch.
#include "booking/command_kind.hpp"
#include "breakwater/booking.hpp"

#include <algorithm>

#include "booking/fields.hpp"

namespace breakwater::booking {

namespace {

constexpr std::uint8_t kHasFence = 1, kHasEpoch = 2, kUnlessCancelled = 4;

bool are_distinct(const std::vector<std::string>& names) {
  if (names.size() < 2) return true;
  std::vector<std::string_view> sorted(names.begin(), names.end());
  std::ranges::sort(sorted);
  return std::ranges::adjacent_find(sorted) == sorted.end();
}

void put_guard(Writer& out, const Guard& guard) {
  out.u8(kGuardNumber);
  out.u8(static_cast<std::uint8_t>((guard.fence ? kHasFence : 0) | (guard.epoch ? kHasEpoch : 0) |
                                   (guard.unless_cancelled ? kUnlessCancelled : 0)));
  if (guard.fence) put_name(out, guard.fence->job).u64(guard.fence->token);
  if (guard.epoch) out.u64(*guard.epoch);
}

void put_field(Writer& out, const std::string& name) { put_name(out, name); }
void put_field(Writer& out, std::uint32_t number) { out.u32(number); }
void put_field(Writer& out, std::uint64_t number) { out.u64(number); }
void put_field(Writer& out, bool flag) { out.u8(flag ? 1 : 0); }
void put_field(Writer& out, const std::vector<std::string>& names) { put_names(out, names); }
template <class T>
void put_field(Writer& out, const std::optional<T>& value) {
  put_optional(out, value);
}

void get_field(Reader& in, std::string& name) { name = get_name(in); }
void get_field(Reader& in, std::uint32_t& number) { number = in.u32(); }
void get_field(Reader& in, std::uint64_t& number) { number = in.u64(); }
void get_field(Reader& in, bool& flag) { flag = in.flag(); }
void get_field(Reader& in, std::vector<std::string>& names) { names = get_names(in, kMaxVoyagesPerBooking); }
template <class T>
void get_field(Reader& in, std::optional<T>& value) {
  if (in.flag()) get_field(in, value.emplace());
}

Guard get_guard(Reader& in) {
  Guard guard;
  const std::uint8_t given = in.u8();
  if (given == 0 || given > (kHasFence | kHasEpoch | kUnlessCancelled)) in.fail();  // an empty guard is invalid
  if ((given & kHasFence) != 0) guard.fence = Fence{get_name(in), in.u64()};
  if ((given & kHasEpoch) != 0) guard.epoch = in.u64();
  guard.unless_cancelled = (given & kUnlessCancelled) != 0;
  return guard;
}

// Reads a command without its guard. Returns nothing for an unknown number, and so also for a second guard.
std::optional<Command> get_command(Reader& in, std::uint8_t number) {
  std::optional<Command> command;
  for_each_kind([&]<class C>(std::type_identity<C>) {
    if (C::kKind.number != number) return;
    C& c = std::get<C>(command.emplace(std::in_place_type<C>));
    C::fields(c, [&](const Field&, auto& value) { get_field(in, value); });
    if constexpr (requires { c.is_valid(); }) {
      if (!c.is_valid()) in.fail();
    }
  });
  return command;
}

// Gives the command this guard. Returns false if its kind takes no guard.
bool set_guard(Command& command, Guard guard) {
  return std::visit(
      [&](auto& c) {
        if constexpr (requires { c.guard; }) {
          c.guard = std::move(guard);
          return true;
        }
        return false;
      },
      command);
}

}  // namespace

bool detail::are_voyages(const std::vector<std::string>& names) {
  return !names.empty() && names.size() <= kMaxVoyagesPerBooking && are_distinct(names);
}

bool Party::is_valid() const {
  return detail::are_voyages(voyages) && !bookings.empty() && bookings.size() <= kMaxPartySize &&
         std::ranges::all_of(bookings, is_booking_id) && are_distinct(bookings) &&
         suites.size() == (suite_class ? 0 : bookings.size()) && are_distinct(suites);
}

const Kind& describe_kind(const Command& command) {
  return std::visit([]<class C>(const C&) -> const Kind& { return C::kKind; }, command);
}

std::string_view kind_of(const Command& command) { return describe_kind(command).name; }

Guard guard_of(const Command& command) {
  return std::visit(
      [](const auto& c) {
        if constexpr (requires { c.guard; }) return c.guard;
        else return Guard{};
      },
      command);
}

Bytes encode(const Command& command) {
  Writer out;
  if (const Guard guard = guard_of(command); guard != Guard{}) put_guard(out, guard);
  std::visit(
      [&]<class C>(const C& c) {
        out.u8(C::kKind.number);
        C::fields(c, [&](const Field&, const auto& value) { put_field(out, value); });
      },
      command);
  return out.take();
}

PeekedNames peek_names(ByteView command) {
  Reader in(command);
  auto kind = in.u8();
  if (kind == kGuardNumber) {
    get_guard(in);
    kind = in.u8();
  }
  PeekedNames names;
  if (kind == Reserve::kKind.number || kind == Hold::kKind.number) {
    const std::size_t voyages = in.varint(kMaxVoyagesPerBooking);
    names.first_voyage = view_name(in);
    for (std::size_t i = 1; i < voyages; ++i) view_name(in);
    if (in.flag()) view_name(in);  // the suite
    if (in.flag()) names.suite_class = view_name(in);
    names.booking = view_name(in);
  } else if (kind == Confirm::kKind.number || kind == Prolong::kKind.number || kind == Cancel::kKind.number) {
    names.booking = view_name(in);
  }
  return names;
}

std::optional<Command> decode_command(ByteView bytes) {
  Reader in(bytes);
  std::optional<Guard> guard;
  auto kind = in.u8();
  if (kind == kGuardNumber) {
    guard = get_guard(in);
    kind = in.u8();
  }
  std::optional<Command> command = get_command(in, kind);
  if (command && (!in.finished() || (guard && !set_guard(*command, std::move(*guard))))) command.reset();
  return command;
}

}  // namespace breakwater::booking
