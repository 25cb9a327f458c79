#include "net/transport/server/borrowed_socket.hpp"

#include <fcntl.h>
#include <netdb.h>
#include <netinet/in.h>
#include <netinet/tcp.h>
#include <sys/socket.h>
#include <unistd.h>

namespace breakwater {

namespace {

// Returns a socket id that is unique until the next reboot, or 0 if there is no such socket.
std::uint64_t cookie_of(int descriptor) {
  std::uint64_t cookie = 0;
  socklen_t size = sizeof cookie;
  return ::getsockopt(descriptor, SOL_SOCKET, SO_COOKIE, &cookie, &size) == 0 ? cookie : 0;
}

// Runs `action` on the socket that has `cookie`, if `descriptor` still refers to it. It uses a duplicate, which no
// other thread can close, or the original if no descriptor is free: only closing connections can free one.
template <class Action>
void to_socket(int descriptor, std::uint64_t cookie, const Action& action) {
  if (cookie == 0 || cookie_of(descriptor) != cookie) return;
  const int own = ::fcntl(descriptor, F_DUPFD_CLOEXEC, 0);
  const int socket = own < 0 ? descriptor : own;
  if (cookie_of(socket) == cookie) action(socket);
  if (own >= 0) ::close(own);
}

struct End {
  char host[NI_MAXHOST] = {};
  char port[NI_MAXSERV] = {};
};

// Returns one end of the connection. `get` is getpeername or getsockname.
End end_of(int descriptor, int (*get)(int, sockaddr*, socklen_t*)) {
  sockaddr_storage storage{};
  socklen_t size = sizeof storage;
  auto* const address = reinterpret_cast<sockaddr*>(&storage);
  End end;
  if (get(descriptor, address, &size) != 0) return end;
  ::getnameinfo(address, size, end.host, sizeof end.host, end.port, sizeof end.port, NI_NUMERICHOST | NI_NUMERICSERV);
  return end;
}

}  // namespace

BorrowedSocket::BorrowedSocket(int descriptor, std::string_view peer_host, std::string_view own_port)
    : descriptor_(descriptor), cookie_(cookie_of(descriptor)) {
  if (end_of(descriptor, ::getpeername).host != peer_host ||
      (!own_port.empty() && end_of(descriptor, ::getsockname).port != own_port))
    cookie_ = 0;
}

// Uses the smoothed round trip, as the minimum would hide a slow link. It includes the peer's delayed acknowledgements.
std::optional<std::chrono::microseconds> BorrowedSocket::round_trip() const {
  std::optional<std::chrono::microseconds> time;
  to_socket(descriptor_, cookie_, [&](int socket) {
    tcp_info info{};
    socklen_t size = sizeof info;
    if (::getsockopt(socket, IPPROTO_TCP, TCP_INFO, &info, &size) == 0) time.emplace(info.tcpi_rtt);
  });
  return time;
}

void BorrowedSocket::shut_down() const {
  to_socket(descriptor_, cookie_, [](int socket) { ::shutdown(socket, SHUT_RDWR); });
}

void BorrowedSocket::discard_at_close() const {
  const linger none{1, 0};
  to_socket(descriptor_, cookie_, [&](int socket) { ::setsockopt(socket, SOL_SOCKET, SO_LINGER, &none, sizeof none); });
}

}  // namespace breakwater
