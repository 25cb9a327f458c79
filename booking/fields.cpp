#include "booking/fields.hpp"

#include "booking/limits.hpp"
#include "booking/names.hpp"
#include "breakwater/booking.hpp"

namespace breakwater::booking {

void put_optional(Writer& out, const std::optional<std::string>& text) {
  out.u8(text ? 1 : 0);
  if (text) out.text(*text);
}

void put_optional(Writer& out, const std::optional<std::uint64_t>& value) {
  out.u8(value ? 1 : 0);
  if (value) out.u64(*value);
}

void put_names(Writer& out, const std::vector<std::string>& names) {
  out.u32(static_cast<std::uint32_t>(names.size()));
  for (const std::string& name : names) out.text(name);
}

std::vector<std::string> get_names(Reader& in, std::size_t max) {
  std::vector<std::string> names(in.count(max, 5));
  for (std::string& name : names) name = get_name(in);
  return names;
}

std::string get_name(Reader& in) {
  std::string name = in.text(kMaxNameBytes);
  if (!is_name(name)) in.fail();
  return name;
}

std::optional<std::string> get_optional_name(Reader& in) {
  return in.flag() ? std::optional(get_name(in)) : std::nullopt;
}

std::optional<std::uint64_t> get_optional_u64(Reader& in) { return in.flag() ? std::optional(in.u64()) : std::nullopt; }

}  // namespace breakwater::booking
