// Reads a file that a user names, within a limit. docs/operate/limits.md, "Files", lists the limits.
#pragma once

#include <expected>
#include <filesystem>
#include <functional>
#include <string>
#include <string_view>

namespace breakwater {

// What a file should be, and what to tell a user whose file is not that.
struct InputKind {
  std::string_view name;  // with its article: "an export"
  std::size_t max_bytes;
  std::string_view fix;                   // for a wrong name or a wrong file: "name a CSV file"
  std::string_view fix_if_larger = {};    // if that differs
  std::string_view magic = {};            // how each such file begins, unless it is cut short
  std::size_t max_line_bytes = SIZE_MAX;  // a line ends with LF or CR
};

struct InputError {
  std::string message;        // one line with the file, the problem and the fix
  bool is_too_large = false;  // it exceeds InputKind::max_bytes
  bool is_transient = false;  // the host has run out of something
};

// The start of a file has this many bytes. It holds the first line of any text whose lines have a limit.
inline constexpr std::size_t kInputStartBytes = std::size_t{256} << 10;
// Throws if a file with this start cannot be right. The start may end anywhere in a line.
using CheckInputStart = std::function<void(std::string_view start)>;

// Returns the content of a file, a pipe or a device. It reads nothing of a file that is too large, and stops at the
// first block that breaks a rule of `kind`. It calls `check_start` before it reads on, if there is more than the start.
std::expected<std::string, InputError> read_input(const std::filesystem::path& file, const InputKind& kind,
                                                  const CheckInputStart& check_start = {});

// Returns the content of a small file that this program has written for itself, or an empty string if the file is
// missing, unreadable, or too large to be one.
std::string read_state_file(const std::filesystem::path& file);

// Returns a limit in the largest unit that divides it: "16 MiB".
std::string limit_in_words(std::size_t bytes);

}  // namespace breakwater
