// Detects a file that looks much larger than it is.
#pragma once

#include <filesystem>
#include <optional>

#include "store/disk.hpp"

namespace breakwater {

// Returns an error that names the file if it is long but takes almost no disk space. No replica writes such a file, and
// reading its holes would take hours. Returns nothing if the file is normal or does not exist.
std::optional<StoreError> sparse_file_error(const std::filesystem::path& data_file);

}  // namespace breakwater
