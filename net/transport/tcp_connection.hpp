// Direct access to the TCP socket of a ZeroMQ connection, for operations that ZeroMQ lacks. Internal to net/.
#pragma once

#include <chrono>
#include <cstdint>
#include <optional>
#include <string>

namespace breakwater {

// ZeroMQ's I/O thread may close the descriptor at any moment, and another connection may reuse its number. The kernel's
// socket cookie shows whether it is still the socket that the constructor saw.
class TcpConnection {
 public:
  TcpConnection() = default;
  // The descriptor may already belong to a later connection, so it is used only if its endpoints match these. An empty
  // `own_port` matches any.
  TcpConnection(int descriptor, std::string_view peer_host, std::string_view own_port);

  // The round-trip time, as the kernel has smoothed it. Nothing if the connection is gone.
  std::optional<std::chrono::microseconds> round_trip() const;
  // Shuts the socket down; this is our only way to end a connection. ZeroMQ cleans up once we have read its last bytes.
  void shut_down() const;
  // Makes the kernel drop unsent bytes when the socket closes. So a closed connection holds no memory.
  void discard_at_close() const;

 private:
  int descriptor_ = -1;
  std::uint64_t cookie_ = 0;
};

// Returns the bytes that identify an unknown peer: the 4 bytes of an IPv4 address, or the first 8 of an IPv6 address (a
// host has millions of IPv6 addresses). The result is empty if `host` is neither.
std::string address_of(std::string_view host);
// Like address_of(), but with all 16 bytes of an IPv6 address. It tells a member from other hosts in its network.
std::string whole_address_of(std::string_view host);

}  // namespace breakwater
