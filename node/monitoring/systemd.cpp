#include "node/monitoring/systemd.hpp"

#include <fmt/format.h>
#include <sys/stat.h>

#include <cstdlib>

#include "node/os/unix_address.hpp"
#include "store/files/file_descriptor.hpp"

namespace breakwater {

void notify_systemd(const std::string& lines) {
  const char* const name = std::getenv("NOTIFY_SOCKET");
  if (name == nullptr) return;
  const FileDescriptor socket(::socket(AF_UNIX, SOCK_DGRAM | SOCK_CLOEXEC, 0));
  if (!socket.is_open()) return;
  const UnixAddress address(name);
  ::sendto(socket.get(), lines.data(), lines.size(), MSG_DONTWAIT | MSG_NOSIGNAL, address.get(), address.size());
}

// Compares JOURNAL_STREAM with stderr itself, because a child inherits the variable even if its stderr goes elsewhere.
bool is_stderr_journal() {
  const char* const journal = std::getenv("JOURNAL_STREAM");
  struct stat own{};
  return journal != nullptr && ::fstat(STDERR_FILENO, &own) == 0 &&
         fmt::format("{}:{}", own.st_dev, own.st_ino) == journal;
}

std::string journal_prefix(Severity severity) { return fmt::format("<{}>", static_cast<int>(severity)); }

}  // namespace breakwater
