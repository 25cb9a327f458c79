#include "admin/temporary_directory.hpp"

#include <fmt/format.h>
#include <stdlib.h>

#include "sdk/config/user_error.hpp"

namespace breakwater {

std::filesystem::path make_temporary_directory(std::string_view name) {
  const std::string pattern = fmt::format("breakwater-{}-XXXXXX", name);
  std::error_code missing;
  std::string path = (std::filesystem::temp_directory_path(missing) / pattern).string();
  if (missing) throw UserError("the directory for temporary files is missing; set TMPDIR to a writable place");
  if (::mkdtemp(path.data()) == nullptr) throw UserError(path + ": cannot be made; set TMPDIR to a writable place");
  return path;
}

}  // namespace breakwater
