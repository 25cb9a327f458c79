// Direct access to the TCP socket of a ZeroMQ connection, for operations that ZeroMQ lacks. Internal to net/.
#pragma once

#include <sys/socket.h>

#include <chrono>
#include <cstdint>
#include <optional>
#include <set>
#include <string>
#include <utility>

// The headers of kernels before Linux 5.15 lack this option. On such a kernel, receive buffers keep their fixed size.
#ifndef SO_BUF_LOCK
#define SO_BUF_LOCK 72
#endif

namespace breakwater {

// A second descriptor of a socket. While it exists, the connection stays open even if ZeroMQ closes its own.
class HeldSocket {
 public:
  explicit HeldSocket(int descriptor = -1) : descriptor_(descriptor) {}
  HeldSocket(HeldSocket&& other) noexcept : descriptor_(std::exchange(other.descriptor_, -1)) {}
  HeldSocket& operator=(HeldSocket&& other) noexcept {
    std::swap(descriptor_, other.descriptor_);
    return *this;
  }
  ~HeldSocket();

 private:
  int descriptor_;
};

// ZeroMQ's I/O thread may close the descriptor at any moment, and another connection may reuse its number. The kernel's
// socket cookie shows whether it is still the socket that the constructor saw.
class TcpConnection {
 public:
  // The descriptor may already belong to a later connection. We never touch that one, unless its endpoints match.
  TcpConnection(int descriptor, std::string_view peer_host, std::string_view own_port);
  // For a caller that only reads figures: at worst, it gets those of a later connection.
  explicit TcpConnection(int descriptor = -1);

  // The kernel's smoothed measurement. Nothing if the connection is gone.
  std::optional<std::chrono::microseconds> round_trip() const;
  // ZeroMQ cleans up after we receive the connection's last pieces. We end connections only this way.
  void shut_down() const;
  // Makes the kernel drop incoming packets, as a bad link would. The sender's kernel resends them at growing intervals.
  void set_paused(bool waits) const;
  // Fixes the size of the kernel's receive buffer. Returns the bytes that the buffer uses now; the limit frees
  // none of them.
  std::size_t limit_buffer(int bytes) const;
  void let_buffer_grow() const;
  // Holds nothing if the connection is gone or no descriptor is free.
  HeldSocket hold() const;

 private:
  int descriptor_;
  std::uint64_t cookie_;
};

// Makes the kernel drop unsent bytes when this socket closes. So a closed connection holds no memory. A listener
// passes the setting on to its connections.
void discard_at_close(int descriptor);

// Returns the bytes that identify an unknown peer: the 4 bytes of an IPv4 address, or the first 8 of an IPv6 address (a
// host has millions of IPv6 addresses). The result is empty if `host` is neither.
std::string address_of(std::string_view host);
// The same with all 16 bytes of an IPv6 address. It tells a member from other hosts in its network.
std::string whole_address_of(std::string_view host);

// Until the next call, the kernel drops connection attempts from these addresses to this listener. The empty address
// stands for all addresses. The sender's kernel tries again a second later. Attempts from `spared` always pass.
// It does nothing if the kernel refuses the filter, as Linux 7.3 does for a process without CAP_NET_ADMIN.
void block_new_connections(int listener, const std::set<std::string>& addresses,
                           const std::set<std::string>& spared = {});

}  // namespace breakwater
