#include "net/tcp_connection.hpp"

#include <fcntl.h>
#include <linux/filter.h>
#include <netinet/in.h>
#include <sys/socket.h>
#include <unistd.h>

namespace breakwater {

namespace {

// Unique as long as the kernel runs; 0 when there is no such socket.
std::uint64_t cookie_of(int descriptor) {
  std::uint64_t cookie = 0;
  socklen_t size = sizeof cookie;
  return ::getsockopt(descriptor, SOL_SOCKET, SO_COOKIE, &cookie, &size) == 0 ? cookie : 0;
}

// A duplicate stays what it is.
template <class Action>
void to_socket(int descriptor, std::uint64_t cookie, const Action& action) {
  const int own = ::fcntl(descriptor, F_DUPFD_CLOEXEC, 0);
  if (own < 0) return;
  if (cookie != 0 && cookie_of(own) == cookie) action(own);
  ::close(own);
}

}  // namespace

TcpConnection::TcpConnection(int descriptor) : descriptor_(descriptor), cookie_(cookie_of(descriptor)) {}

std::string TcpConnection::address() const {
  sockaddr_storage peer{};
  socklen_t size = sizeof peer;
  if (::getpeername(descriptor_, reinterpret_cast<sockaddr*>(&peer), &size) != 0) return {};
  const auto bytes = [](const auto& address) {
    return std::string(reinterpret_cast<const char*>(&address), sizeof address);
  };
  if (peer.ss_family == AF_INET) return bytes(reinterpret_cast<const sockaddr_in&>(peer).sin_addr);
  if (peer.ss_family == AF_INET6) {
    const in6_addr& address = reinterpret_cast<const sockaddr_in6&>(peer).sin6_addr;
    return bytes(address).substr(IN6_IS_ADDR_V4MAPPED(&address) ? 12 : 0, IN6_IS_ADDR_V4MAPPED(&address) ? 4 : 8);
  }
  return {};
}

void TcpConnection::shut_down() const {
  to_socket(descriptor_, cookie_, [](int socket) { ::shutdown(socket, SHUT_RDWR); });
}

void TcpConnection::keep_waiting(bool waits) const {
  to_socket(descriptor_, cookie_, [&](int socket) {
    sock_filter nothing_passes = BPF_STMT(BPF_RET | BPF_K, 0);
    const sock_fprog filter{1, &nothing_passes};
    ::setsockopt(socket, SOL_SOCKET, waits ? SO_ATTACH_FILTER : SO_DETACH_FILTER, &filter, sizeof filter);
  });
}

}  // namespace breakwater
