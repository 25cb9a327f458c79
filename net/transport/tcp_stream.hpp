// A plain TCP socket that never blocks, with the writes that the kernel has not taken yet. Internal to net/.
#pragma once

#include <sys/socket.h>

#include <list>

#include "net/transport/stream_socket.hpp"
#include "store/files/file_descriptor.hpp"

namespace breakwater {

struct SocketAddress {
  // Returns nothing unless `address` is an IP address.
  static std::optional<SocketAddress> of(const std::string& address, std::uint16_t port);
  const sockaddr* get() const { return reinterpret_cast<const sockaddr*>(&storage); }

  sockaddr_storage storage{};
  socklen_t size = 0;
};

// Returns a socket with the options of client connections; those that it accepts inherit them. Sets errno if it fails.
FileDescriptor open_tcp_socket(const SocketAddress& address);

// One thread.
class TcpStream {
 public:
  TcpStream(FileDescriptor socket, const TransportLimits& limits)
      : socket_(std::move(socket)), max_writes_(std::max(limits.high_water_mark, kMinHighWaterMark)) {}

  int descriptor() const { return socket_.get(); }
  // As StreamSocket::send(). The bytes go to the kernel at once, as far as it has room.
  bool send(Write& write);
  // If there is a rest, call send_rest() when the socket is writable.
  bool has_rest() const { return !rest_.empty(); }
  void send_rest();
  // Returns the bytes that have arrived, perhaps none. Returns nothing at the connection's end.
  std::optional<ByteView> read(std::span<std::uint8_t> buffer);

 private:
  bool send_from_offset(Write& write);

  FileDescriptor socket_;
  std::size_t max_writes_;
  std::list<Write> rest_;
  std::size_t offset_ = 0;  // of the first write
  bool has_failed_ = false;
};

}  // namespace breakwater
