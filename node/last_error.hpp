// Saves the error with which a replica stopped in replica-N/last-error, where tools can find it without the log.
#pragma once

#include <filesystem>
#include <optional>
#include <string>

namespace breakwater {

// Replaces the saved error. Does nothing if the file cannot be written.
void save_last_error(const std::filesystem::path& data_dir, const std::string& line);
void clear_last_error(const std::filesystem::path& data_dir);
// Returns one printable line, or nothing if the replica's last run did not end with an error.
std::optional<std::string> last_error_of(const std::filesystem::path& data_dir);

}  // namespace breakwater
