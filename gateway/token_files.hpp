// The gateway's two tokens on disk. gateway/http/route.hpp says what each one may do.
#pragma once

#include <filesystem>
#include <optional>
#include <string>

#include "admin/files.hpp"

namespace breakwater::gateway {

// Returns the token in `file`. A missing file is made, with a new token that only its owner may read. Throws UserError,
// also if the file is open to others, as for a key.
std::string token_from(const std::filesystem::path& file);

// The dashboard's token. A new object has a random one, which is in no file, and ends with the process.
class DashboardToken {
 public:
  DashboardToken();

  // Takes the token in the file `dashboard-token` of `cluster_dir`, which is made if it is missing. If that is not
  // possible, or without a directory, the file is a temporary one, and ends with this object. If that fails too, there
  // is no file: a gateway must serve bookings even so. Throws UserError as token_from() does.
  void keep_in_file(const std::optional<std::filesystem::path>& cluster_dir);

  const std::string& text() const { return text_; }
  const std::filesystem::path& file() const { return file_; }  // empty if there is none

 private:
  bool try_directory(const std::filesystem::path& directory);

  std::string text_;
  std::filesystem::path file_;
  std::optional<TemporaryDirectory> temporary_;
};

}  // namespace breakwater::gateway
