#include "net/transport/tcp_stream.hpp"

#include <netdb.h>
#include <netinet/in.h>
#include <netinet/tcp.h>

#include <cstring>

namespace breakwater {

std::optional<SocketAddress> SocketAddress::of(const std::string& address, std::uint16_t port) {
  addrinfo wanted{}, *found = nullptr;
  wanted.ai_flags = AI_NUMERICHOST | AI_NUMERICSERV;
  wanted.ai_socktype = SOCK_STREAM;
  if (::getaddrinfo(address.c_str(), std::to_string(port).c_str(), &wanted, &found) != 0) return std::nullopt;
  SocketAddress result{.size = found->ai_addrlen};
  std::memcpy(&result.storage, found->ai_addr, found->ai_addrlen);
  ::freeaddrinfo(found);
  return result;
}

FileDescriptor open_tcp_socket(const SocketAddress& address) {
  constexpr int kKernelBufferBytes = 256 * 1024;  // for each direction; Linux doubles it
  static constexpr std::array<int, 3> kOptions[] = {{SOL_SOCKET, SO_SNDBUF, kKernelBufferBytes},
                                                    {SOL_SOCKET, SO_RCVBUF, kKernelBufferBytes},
                                                    {SOL_SOCKET, SO_KEEPALIVE, 1},
                                                    {IPPROTO_TCP, TCP_NODELAY, 1},
                                                    {IPPROTO_TCP, TCP_KEEPIDLE, kKeepAliveIdleS},
                                                    {IPPROTO_TCP, TCP_KEEPINTVL, kKeepAliveIntervalS},
                                                    {IPPROTO_TCP, TCP_KEEPCNT, kKeepAliveProbes},
                                                    {IPPROTO_TCP, TCP_USER_TIMEOUT, kUnacknowledgedMs}};
  FileDescriptor socket(::socket(address.storage.ss_family, SOCK_STREAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0));
  if (!socket.is_open()) return socket;
  for (const auto& [level, name, value] : kOptions) ::setsockopt(socket.get(), level, name, &value, sizeof value);
  return socket;
}

// Returns true if the kernel has taken all of it. After an error, read() reports the end.
bool TcpStream::send_from_offset(Write& write) {
  const ByteView bytes = write.bytes().subspan(offset_);
  const ssize_t sent = ::send(socket_.get(), bytes.data(), bytes.size(), MSG_NOSIGNAL);
  has_failed_ = sent < 0 && errno != EAGAIN;
  if (has_failed_) ::shutdown(socket_.get(), SHUT_RDWR);
  offset_ = sent == std::ssize(bytes) ? 0 : offset_ + std::max<ssize_t>(sent, 0);
  return sent == std::ssize(bytes);
}

bool TcpStream::send(Write& write) {
  if (has_failed_ || rest_.size() >= max_writes_) return false;
  if (rest_.empty() && send_from_offset(write)) return true;
  if (!has_failed_) rest_.push_back(std::move(write));
  return !has_failed_;
}

void TcpStream::send_rest() {
  while (!rest_.empty() && send_from_offset(rest_.front())) rest_.pop_front();
  if (has_failed_) rest_.clear();
}

std::optional<ByteView> TcpStream::read(std::span<std::uint8_t> buffer) {
  const ssize_t size = ::recv(socket_.get(), buffer.data(), buffer.size(), 0);
  if (size > 0) return buffer.first(size);
  return size < 0 && errno == EAGAIN ? std::optional(ByteView()) : std::nullopt;
}

}  // namespace breakwater
