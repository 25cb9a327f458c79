// Reads and writes evidence and receipt files, always completely or not at all.
#pragma once

#include <expected>
#include <filesystem>
#include <optional>
#include <string>

#include "core/bytes.hpp"

namespace breakwater {

// Reads at most `max` bytes. The error is the reason why the file proves nothing, so it does not name the file.
std::expected<Bytes, std::string> read_proof_file(const std::filesystem::path& file, std::size_t max);

// Checks in advance, as far as possible, that the file can be created. The error is one line that includes the fix.
std::expected<void, std::string> can_write_new_file(const std::filesystem::path& file);

// The file appears complete and synced, or not at all. It never replaces an existing file. The error is one line that
// includes the fix. If `cluster` is given, the file is private, and root gives it to the owner of that directory. Give
// it for any file that holds bookings or a secret. Otherwise everybody may read the file.
std::expected<void, std::string> write_new_file(const std::filesystem::path& file, ByteView bytes,
                                                const std::optional<std::filesystem::path>& cluster = std::nullopt);

}  // namespace breakwater
