#include "net/transport/tcp_connection.hpp"

#include <arpa/inet.h>
#include <fcntl.h>
#include <linux/filter.h>
#include <linux/sock_diag.h>
#include <netdb.h>
#include <netinet/in.h>
#include <netinet/tcp.h>
#include <sys/socket.h>
#include <unistd.h>

#include <cstring>
#include <vector>

namespace breakwater {

namespace {

// Returns a socket id that is unique until the next reboot, or 0 if there is no such socket.
std::uint64_t cookie_of(int descriptor) {
  std::uint64_t cookie = 0;
  socklen_t size = sizeof cookie;
  return ::getsockopt(descriptor, SOL_SOCKET, SO_COOKIE, &cookie, &size) == 0 ? cookie : 0;
}

// Acts on a duplicate of the descriptor, because a duplicate keeps referring to the same socket. If no descriptor is
// free, it uses the original, because only closing connections can free one.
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

constexpr sock_filter kPass = BPF_STMT(BPF_RET | BPF_K, UINT32_MAX), kDrop = BPF_STMT(BPF_RET | BPF_K, 0);

// Compares the sender's address in the IP header, word by word. At the first difference it jumps past these steps.
void add_address_rule(const std::string& address, sock_filter verdict, std::vector<sock_filter>& steps) {
  const std::uint32_t first = static_cast<std::uint32_t>(SKF_NET_OFF) + (address.size() == 4 ? 12 : 8);
  for (std::uint32_t i = 0; i < address.size(); i += 4) {
    const auto steps_left = static_cast<std::uint8_t>((address.size() - i) / 2 - 1);
    std::uint32_t word = 0;
    std::memcpy(&word, &address[i], sizeof word);
    steps.push_back(BPF_STMT(BPF_LD | BPF_W | BPF_ABS, first + i));
    steps.push_back(BPF_JUMP(BPF_JMP | BPF_JEQ | BPF_K, ntohl(word), 0, steps_left));
  }
  steps.push_back(verdict);
}

}  // namespace

TcpConnection::TcpConnection(int descriptor, std::string_view peer_host, std::string_view own_port)
    : descriptor_(descriptor), cookie_(cookie_of(descriptor)) {
  if (end_of(descriptor, ::getpeername).host != peer_host || end_of(descriptor, ::getsockname).port != own_port)
    cookie_ = 0;
}

TcpConnection::TcpConnection(int descriptor) : descriptor_(descriptor), cookie_(cookie_of(descriptor)) {}

// The least round trip would hide a slow link. This one includes the peer's delayed acknowledgements.
std::optional<std::chrono::microseconds> TcpConnection::round_trip() const {
  std::optional<std::chrono::microseconds> time;
  to_socket(descriptor_, cookie_, [&](int socket) {
    tcp_info info{};
    socklen_t size = sizeof info;
    if (::getsockopt(socket, IPPROTO_TCP, TCP_INFO, &info, &size) == 0) time.emplace(info.tcpi_rtt);
  });
  return time;
}

void TcpConnection::shut_down() const {
  to_socket(descriptor_, cookie_, [](int socket) { ::shutdown(socket, SHUT_RDWR); });
}

void TcpConnection::set_paused(bool waits) const {
  to_socket(descriptor_, cookie_, [&](int socket) {
    sock_filter nothing_passes = kDrop;
    const sock_fprog filter{1, &nothing_passes};
    ::setsockopt(socket, SOL_SOCKET, waits ? SO_ATTACH_FILTER : SO_DETACH_FILTER, &filter, sizeof filter);
  });
}

std::size_t TcpConnection::limit_buffer(int bytes) const {
  std::uint32_t memory[SK_MEMINFO_VARS] = {};
  socklen_t size = sizeof memory;
  to_socket(descriptor_, cookie_, [&](int socket) {
    ::setsockopt(socket, SOL_SOCKET, SO_RCVBUF, &bytes, sizeof bytes);
    ::getsockopt(socket, SOL_SOCKET, SO_MEMINFO, memory, &size);
  });
  return memory[SK_MEMINFO_RMEM_ALLOC];
}

void TcpConnection::let_buffer_grow() const {
  const int none_fixed = 0;
  to_socket(descriptor_, cookie_,
            [&](int socket) { ::setsockopt(socket, SOL_SOCKET, SO_BUF_LOCK, &none_fixed, sizeof none_fixed); });
}

HeldSocket TcpConnection::hold() const {
  HeldSocket held;
  to_socket(descriptor_, cookie_, [&](int socket) { held = HeldSocket(::fcntl(socket, F_DUPFD_CLOEXEC, 0)); });
  return held;
}

HeldSocket::~HeldSocket() {
  if (descriptor_ >= 0) ::close(descriptor_);
}

void discard_at_close(int descriptor) {
  const linger none{1, 0};
  ::setsockopt(descriptor, SOL_SOCKET, SO_LINGER, &none, sizeof none);
}

std::string address_of(std::string_view host) { return whole_address_of(host).substr(0, 8); }

std::string whole_address_of(std::string_view host) {
  const std::string text(host.substr(0, host.find('%')));  // an interface name follows %
  in6_addr address{};
  const auto* const bytes = reinterpret_cast<const char*>(&address);
  if (::inet_pton(AF_INET, text.c_str(), &address) == 1) return {bytes, 4};
  if (::inet_pton(AF_INET6, text.c_str(), &address) != 1) return {};
  return IN6_IS_ADDR_V4MAPPED(&address) ? std::string(bytes + 12, 4) : std::string(bytes, 16);
}

// Drops only SYN packets, because accepted connections inherit the filter.
void block_new_connections(int listener, const std::set<std::string>& addresses, const std::set<std::string>& spared) {
  constexpr std::uint32_t kPlaceOfFlags = 13, kSyn = 2;  // in TCP's header
  std::vector<sock_filter> steps = {BPF_STMT(BPF_LD | BPF_B | BPF_ABS, kPlaceOfFlags),
                                    BPF_JUMP(BPF_JMP | BPF_JSET | BPF_K, kSyn, 1, 0), kPass};
  for (const std::string& address : spared) add_address_rule(address, kPass, steps);
  for (const std::string& address : addresses) add_address_rule(address, kDrop, steps);
  steps.push_back(kPass);
  const sock_fprog filter{static_cast<unsigned short>(steps.size()), steps.data()};
  const int option = addresses.empty() ? SO_DETACH_FILTER : SO_ATTACH_FILTER;
  const bool is_set = ::setsockopt(listener, SOL_SOCKET, option, &filter, sizeof filter) == 0;
  if (!is_set && !spared.empty()) block_new_connections(listener, addresses);  // it was too long for this kernel
}

}  // namespace breakwater
