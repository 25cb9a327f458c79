// Parses TOML from any source, within the limits of docs/operate/limits.md, "Files". Nothing else may call
// toml::parse().
#pragma once

#include <toml++/toml.h>

#include <expected>
#include <string>
#include <string_view>

namespace breakwater {

inline constexpr std::size_t kMaxTomlLineBytes = std::size_t{16} << 10;

struct TomlError {
  std::size_t line;  // from 1
  std::string what;  // "problem; fix"
};

// The table is shallow enough to copy, visit and destroy. Time and memory are linear in the size of `bytes`.
std::expected<toml::table, TomlError> parse_toml(std::string_view bytes);

}  // namespace breakwater
