// Temporary directories that remove themselves.
#pragma once

#include <filesystem>
#include <string_view>

namespace breakwater {

// Creates breakwater-<name>-XXXXXX in the machine's temporary directory. Throws UserError.
std::filesystem::path make_temporary_directory(std::string_view name);

// The destructor removes the directory and its content, as far as it can. Create this object before the group that uses
// the directory, so that it outlives the group's processes.
class TemporaryDirectory {
 public:
  explicit TemporaryDirectory(std::filesystem::path dir) : dir_(std::move(dir)) {}
  ~TemporaryDirectory() {
    std::error_code ignored;
    std::filesystem::remove_all(dir_, ignored);
  }
  TemporaryDirectory(const TemporaryDirectory&) = delete;
  TemporaryDirectory& operator=(const TemporaryDirectory&) = delete;
  const std::filesystem::path& path() const { return dir_; }

 private:
  std::filesystem::path dir_;
};

}  // namespace breakwater
