// The gateway's two tokens on disk. gateway/http/route.hpp says what each one may do.
#pragma once

#include <filesystem>
#include <optional>
#include <string>

#include "admin/files.hpp"
#include "sdk/config/file_stamp.hpp"

namespace breakwater::gateway {

// A token that follows its file. For the server's thread.
class Token {
 public:
  // Takes the token in `file`. A missing file is made, with a new token that only its owner may read. Throws UserError,
  // also if the file is open to others, as for a key.
  void keep_in(const std::filesystem::path& file);
  // Reads the file again if it has changed, and logs the outcome. The earlier token then ends, even if the file is gone
  // or unusable: whoever changed it may have wanted just that. Call it several times a second.
  void reload();

  const std::string& text() const { return text_; }            // empty while it admits nobody
  const std::filesystem::path& file() const { return file_; }  // empty if there is none

 protected:
  std::string text_;

 private:
  std::filesystem::path file_;
  FileStamp stamp_;
  std::string last_error_;
};

// A new object has a random token, which is in no file, and ends with the process.
class DashboardToken : public Token {
 public:
  DashboardToken();

  // Takes the token in the file `dashboard-token` of `cluster_dir`, which is made if it is missing. If that is not
  // possible, or without a directory, the file is a temporary one, and ends with this object. If that fails too, there
  // is no file: a gateway must serve bookings even so. Throws UserError as keep_in() does.
  void keep_in_file(const std::optional<std::filesystem::path>& cluster_dir);

 private:
  bool try_directory(const std::filesystem::path& directory);

  std::optional<TemporaryDirectory> temporary_;
};

}  // namespace breakwater::gateway
