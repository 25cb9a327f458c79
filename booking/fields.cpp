#include "booking/fields.hpp"

#include "booking/names.hpp"
#include "breakwater/booking.hpp"

namespace breakwater::booking {

void put_optional(Writer& out, const std::optional<std::string>& name) {
  out.u8(name ? 1 : 0);
  if (name) put_name(out, *name);
}

void put_optional(Writer& out, const std::optional<std::uint64_t>& value) {
  out.u8(value ? 1 : 0);
  if (value) out.u64(*value);
}

void put_names(Writer& out, const std::vector<std::string>& names) {
  out.varint(names.size());
  for (const std::string& name : names) put_name(out, name);
}

std::vector<std::string> get_names(Reader& in, std::size_t max) {
  const std::size_t count = in.varint(std::min(max, in.remaining()));
  std::vector<std::string> names;
  names.reserve(count);
  while (names.size() < count) names.push_back(get_name(in));
  return names;
}

std::string_view view_name(Reader& in) {
  static_assert(kMaxNameBytes < 0x80, "the varint has one byte");
  const std::size_t size = in.u8();
  if (size > kMaxNameBytes) in.fail();
  return as_text(in.raw(size));
}

std::string get_name(Reader& in) {
  const std::string_view name = view_name(in);
  if (!is_name(name)) in.fail();
  return std::string(name);
}

std::optional<std::string> get_optional_name(Reader& in) {
  return in.flag() ? std::optional(get_name(in)) : std::nullopt;
}

std::optional<std::uint64_t> get_optional_u64(Reader& in) { return in.flag() ? std::optional(in.u64()) : std::nullopt; }

}  // namespace breakwater::booking
