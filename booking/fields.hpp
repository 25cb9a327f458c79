// Encodes the fields of commands and results. A name is its length (varint) and its bytes. An optional is a flag byte
// (0 or 1) followed by the value. After a failed read, the Reader stays failed.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "core/bytes.hpp"

namespace breakwater::booking {

// A visitor of several lambdas.
template <class... F>
struct Overloaded : F... {
  using F::operator()...;
};

inline Writer& put_name(Writer& out, std::string_view name) { return out.varint(name.size()).raw(as_bytes(name)); }
void put_optional(Writer& out, const std::optional<std::string>& name);
void put_optional(Writer& out, const std::optional<std::uint64_t>& value);
void put_names(Writer& out, const std::vector<std::string>& names);  // a count (varint), then the names

std::string_view view_name(Reader& in);  // checks only the length
std::string get_name(Reader& in);        // fails on an invalid name (booking/names.hpp)
std::vector<std::string> get_names(Reader& in, std::size_t max);
std::optional<std::string> get_optional_name(Reader& in);
std::optional<std::uint64_t> get_optional_u64(Reader& in);

}  // namespace breakwater::booking
