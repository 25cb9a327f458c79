#include "node/os/ports.hpp"

#include <arpa/inet.h>

#include <cerrno>

#include "net/transport/resolver.hpp"
#include "store/files/file_descriptor.hpp"

namespace breakwater {

namespace {

// Makes a socket, and returns whether `call`, which is like bind(2) or connect(2), succeeds.
bool try_socket(const auto& call, const std::string& host, std::uint16_t port) {
  sockaddr_in v4{};
  v4.sin_family = AF_INET;
  v4.sin_port = htons(port);
  sockaddr_in6 v6{};
  v6.sin6_family = AF_INET6;
  v6.sin6_port = htons(port);
  const bool is_v6 = ::inet_pton(AF_INET6, host.c_str(), &v6.sin6_addr) == 1;
  ::inet_pton(AF_INET, host.c_str(), &v4.sin_addr);
  const FileDescriptor socket(::socket(is_v6 ? AF_INET6 : AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0));
  if (!socket.is_open()) return false;
  const int reuses = host.empty() ? 0 : 1;  // SO_REUSEADDR, as a replica sets it
  ::setsockopt(socket.get(), SOL_SOCKET, SO_REUSEADDR, &reuses, sizeof reuses);
  return is_v6 ? call(socket.get(), reinterpret_cast<sockaddr*>(&v6), sizeof v6) == 0
               : call(socket.get(), reinterpret_cast<sockaddr*>(&v4), sizeof v4) == 0;
}

}  // namespace

bool can_listen(const std::string& host, std::uint16_t port) { return try_socket(::bind, host, port); }

bool can_connect(const std::string& address, std::uint16_t port) {
  bool is_unanswered = false;
  const auto connect_briefly = [&](int socket, const sockaddr* to, socklen_t size) {
    constexpr timeval kLimit{0, 100'000};
    ::setsockopt(socket, SOL_SOCKET, SO_SNDTIMEO, &kLimit, sizeof kLimit);
    const int result = ::connect(socket, to, size);
    is_unanswered = result != 0 && (errno == EINPROGRESS || errno == EINTR);
    return result;
  };
  if (try_socket(connect_briefly, address, port)) return true;

  // A listener with a full accept queue does not answer. Neither does a firewall, but only a listener holds the port.
  return is_unanswered && can_listen(address, 0) && !can_listen(address, port);
}

PortState probe_port(const std::string& address, std::uint16_t port, std::chrono::seconds timeout) {
  bool is_silent = false;
  const auto connect_and_send = [&](int socket, const sockaddr* to, socklen_t size) {
    constexpr std::string_view kNoHandshake = "breakwater doctor\n";
    const timeval limit{timeout.count(), 0};
    for (const int option : {SO_SNDTIMEO, SO_RCVTIMEO}) ::setsockopt(socket, SOL_SOCKET, option, &limit, sizeof limit);
    if (::connect(socket, to, size) != 0) return -1;
    char answer = 0;
    is_silent = ::send(socket, kNoHandshake.data(), kNoHandshake.size(), MSG_NOSIGNAL) >= 0 &&
                ::recv(socket, &answer, 1, 0) < 0 && errno == EAGAIN;
    return 0;
  };
  if (!try_socket(connect_and_send, address, port)) return PortState::unreachable;
  return is_silent ? PortState::silent : PortState::reacts;
}

bool is_host_name(const std::string& host) { return whole_address_of(host).empty() && !host.starts_with('['); }

}  // namespace breakwater
