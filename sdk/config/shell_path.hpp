// Writes a path into a command that a message suggests.
#pragma once

#include <string>

#include "sdk/config/suggested_commands.hpp"

namespace breakwater {

// As shell_word(), but no program takes the result for an option.
inline std::string shell_path(const std::string& path) {
  return shell_word(path.starts_with('-') ? "./" + path : path);
}

}  // namespace breakwater
