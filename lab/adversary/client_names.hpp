// The names that `init` gives to the clients of a new cluster.
#pragma once

#include <string>

#include "breakwater/types.hpp"
#include "core/text/whole_number.hpp"

namespace breakwater::adversary {

inline constexpr std::string_view kDeskPrefix = "desk-";

inline std::string name_of_client(ClientId id) {
  return id.value == 0 ? "operator" : std::string(kDeskPrefix) + std::to_string(id.value);
}

// Accepts a client's name or its number. Returns the number, which fits a ClientId.
inline std::optional<std::uint64_t> parse_client(std::string_view text) {
  if (text == "operator") return 0;
  if (text.starts_with(kDeskPrefix)) text.remove_prefix(kDeskPrefix.size());
  const std::optional<std::uint64_t> number = whole_number(text);
  return number && *number <= UINT32_MAX ? number : std::nullopt;
}

}  // namespace breakwater::adversary
