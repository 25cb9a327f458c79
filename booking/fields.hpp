// Encodes the fields of commands and results. A name is a blob. An optional is a flag byte (0 or 1) followed by the
// value. After a failed read, the Reader stays failed.
#pragma once

#include <optional>
#include <string>

#include "core/bytes.hpp"

namespace breakwater::booking {

// A visitor of several lambdas.
template <class... F>
struct Overloaded : F... {
  using F::operator()...;
};

void put_optional(Writer& out, const std::optional<std::string>& text);
void put_optional(Writer& out, const std::optional<std::uint64_t>& value);

std::string get_name(Reader& in);  // fails on an invalid name (booking/names.hpp)
std::optional<std::string> get_optional_name(Reader& in);
std::optional<std::uint64_t> get_optional_u64(Reader& in);

}  // namespace breakwater::booking
