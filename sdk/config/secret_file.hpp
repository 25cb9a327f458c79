// Checks that a file with a secret is private.
#pragma once

#include <filesystem>
#include <optional>
#include <string>

namespace breakwater {

// Judges the mode of a file that holds a `secret`, such as "key" or "token". If others can read or change it, returns
// what to tell the user, after the file's name. A missing file has no such fault.
std::optional<std::string> secret_file_fault(const std::filesystem::path& file, const std::string& secret);

}  // namespace breakwater
