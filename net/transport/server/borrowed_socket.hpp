// Direct access to the TCP socket of a ZeroMQ connection, for operations that ZeroMQ lacks. Internal to net/.
#pragma once

#include <chrono>
#include <cstdint>
#include <optional>
#include <string>

namespace breakwater {

// ZeroMQ's I/O thread may close the descriptor at any moment, and another connection may reuse its number. The kernel's
// socket cookie shows whether it is still the socket that the constructor saw.
class BorrowedSocket {
 public:
  BorrowedSocket() = default;
  // The descriptor may already belong to a later connection, so it is used only if its endpoints match these. An empty
  // `own_port` matches any.
  BorrowedSocket(int descriptor, std::string_view peer_host, std::string_view own_port);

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

}  // namespace breakwater
