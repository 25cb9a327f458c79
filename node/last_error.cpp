#include "node/last_error.hpp"

#include <fcntl.h>
#include <unistd.h>

#include "core/text/printable.hpp"
#include "store/files/durable_file.hpp"
#include "store/files/file_descriptor.hpp"

namespace breakwater {

constexpr const char* kLastErrorFile = "last-error";

void save_last_error(const std::filesystem::path& data_dir, const std::string& line) {
  clear_last_error(data_dir);
  write_mark(data_dir / kLastErrorFile, as_bytes(line));
}

void clear_last_error(const std::filesystem::path& data_dir) { ::unlink((data_dir / kLastErrorFile).c_str()); }

// Follows no link and never blocks, because the replica's user could make the file a link to a secret, or a pipe.
std::optional<std::string> last_error_of(const std::filesystem::path& data_dir) {
  const FileDescriptor file(
      ::open((data_dir / kLastErrorFile).c_str(), O_RDONLY | O_NOFOLLOW | O_NONBLOCK | O_CLOEXEC));
  std::string line(2048, ' ');
  const ssize_t size = ::read(file.get(), line.data(), line.size());
  if (size <= 0) return std::nullopt;
  return printable(line.substr(0, static_cast<std::size_t>(size)));
}

}  // namespace breakwater
