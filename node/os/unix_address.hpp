// The address of a Unix socket. Internal to node/.
#pragma once

#include <sys/socket.h>
#include <sys/un.h>

#include <cstddef>
#include <string_view>

namespace breakwater {

// A name that begins with '@' is abstract: it has no file, and ends with its process.
class UnixAddress {
 public:
  explicit UnixAddress(std::string_view name) : length_(name.copy(address_.sun_path, sizeof address_.sun_path)) {
    if (name.starts_with('@')) address_.sun_path[0] = '\0';
  }
  const sockaddr* get() const { return reinterpret_cast<const sockaddr*>(&address_); }
  socklen_t size() const { return static_cast<socklen_t>(offsetof(sockaddr_un, sun_path) + length_); }

 private:
  sockaddr_un address_{AF_UNIX, {}};
  std::size_t length_;
};

}  // namespace breakwater
