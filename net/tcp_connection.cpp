#include "net/tcp_connection.hpp"

#include <fcntl.h>
#include <linux/filter.h>
#include <netdb.h>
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

// A duplicate stays what it is. Without a free descriptor it has to do without one: only ending connections frees any.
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

// `get`: getpeername or getsockname.
End end_of(int descriptor, int (*get)(int, sockaddr*, socklen_t*)) {
  sockaddr_storage place{};
  socklen_t size = sizeof place;
  auto* const address = reinterpret_cast<sockaddr*>(&place);
  End end;
  if (get(descriptor, address, &size) != 0) return end;
  ::getnameinfo(address, size, end.host, sizeof end.host, end.port, sizeof end.port, NI_NUMERICHOST | NI_NUMERICSERV);
  return end;
}

}  // namespace

TcpConnection::TcpConnection(int descriptor, std::string_view peer_host, std::string_view own_port)
    : descriptor_(descriptor), cookie_(cookie_of(descriptor)) {
  if (end_of(descriptor, ::getpeername).host != peer_host || end_of(descriptor, ::getsockname).port != own_port)
    cookie_ = 0;
}

std::string TcpConnection::address() const {
  sockaddr_storage peer{};
  socklen_t size = sizeof peer;
  if (cookie_ == 0 || ::getpeername(descriptor_, reinterpret_cast<sockaddr*>(&peer), &size) != 0) return {};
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

// Only packets with SYN: connections inherit the filter.
void keep_newcomers_waiting(int listener, bool waits) {
  constexpr std::uint32_t kPlaceOfFlags = 13, kSyn = 2;  // in TCP's header
  sock_filter steps[] = {BPF_STMT(BPF_LD | BPF_B | BPF_ABS, kPlaceOfFlags),
                         BPF_JUMP(BPF_JMP | BPF_JSET | BPF_K, kSyn, 0, 1), BPF_STMT(BPF_RET | BPF_K, 0),
                         BPF_STMT(BPF_RET | BPF_K, UINT32_MAX)};
  const sock_fprog filter{std::size(steps), steps};
  ::setsockopt(listener, SOL_SOCKET, waits ? SO_ATTACH_FILTER : SO_DETACH_FILTER, &filter, sizeof filter);
}

}  // namespace breakwater
