// Writes a file that a user has named.
#pragma once

#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <cstring>
#include <filesystem>
#include <fstream>

#include "sdk/config/user_error.hpp"
#include "store/files/durable_tree.hpp"

namespace breakwater::cli {

// A page under such a name would open in a viewer that cannot show it.
inline bool is_named_as_picture(const std::filesystem::path& file) {
  return std::ranges::count(std::array{".svg", ".png", ".jpg", ".jpeg", ".pdf"}, file.extension()) > 0;
}

// Replaces the file's content, and syncs it. Throws UserError or filesystem_error with the system's reason.
inline void write_whole_file(const std::filesystem::path& file, std::string_view text) {
  std::ofstream out(file, std::ios::binary);
  out << text << std::flush;
  if (!out) throw UserError(fmt::format("cannot write {}: {}; check that path", file.string(), std::strerror(errno)));
  sync_tree(file);
}

}  // namespace breakwater::cli
