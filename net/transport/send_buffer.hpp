// The frames that wait to be written to one connection. Internal to net/.
#pragma once

#include "net/transport/channel.hpp"
#include "net/transport/stream_socket.hpp"

namespace breakwater {

// Gathers frames and sends them together, because even a small write costs an encryption and a system call.
// One thread. `counters` must outlive it.
class SendBuffer {
 public:
  explicit SendBuffer(TransportCounters& counters) : counters_(counters) {}
  std::shared_ptr<UnreadBytes> unread;  // if null, only the socket's limit on queued writes applies

  // Whether `bytes` more may be queued. If the receiver has too many unread bytes, counts a drop and returns false.
  bool takes(std::size_t bytes);
  void add(ByteView frame, std::uint32_t settings_checksum);
  std::size_t frames() const { return frames_; }
  std::size_t bytes() const { return bytes_.size(); }
  bool is_full() const { return bytes() >= kWriteBytes; }
  // Encrypts and sends the frames. TLS cannot skip bytes, so a write that the socket refuses is kept, and goes before
  // the next. While it is refused, later frames are dropped. The caller guarantees that the channel is open.
  void flush(Channel& channel, StreamSocket& socket, StreamSocket::Route route);
  // Sends the channel's own output, such as handshake messages. If it returns false, the connection must end.
  bool send_output(Channel& channel, StreamSocket& socket, StreamSocket::Route route);
  // Drops the frames that are not encrypted yet.
  void drop();
  // Forgets the write that the socket refused. Call it when the connection has ended.
  void discard_refused_write() { refused_.reset(); }

 private:
  static constexpr std::size_t kWriteBytes = std::size_t{64} << 10;
  bool send_refused_write(StreamSocket& socket, StreamSocket::Route route);
  void clear();

  TransportCounters& counters_;
  Bytes bytes_;
  std::size_t frames_ = 0;
  std::optional<Write> refused_;  // by the socket
};

}  // namespace breakwater
