// The frames that wait to be written to one connection, and the limit on its peer's unread bytes. Internal to net/.
#pragma once

#include <atomic>

#include "net/transport/channel.hpp"
#include "net/transport/stream_socket.hpp"

namespace breakwater {

// Counts the bytes that we have queued for one receiver and it has not read, over all its connections. ZeroMQ limits
// only the number of writes, and one write may have 16 MiB. One thread sends, and ZeroMQ's I/O thread calls remove().
class UnreadBytes {
 public:
  // The limits that all receivers of one kind share.
  struct Budget {
    std::size_t total, per_receiver;
    std::atomic<std::size_t> used = 0;
  };
  static std::shared_ptr<Budget> budget(std::size_t total, std::size_t per_receiver = SIZE_MAX) {
    return std::shared_ptr<Budget>(new Budget{total, per_receiver});
  }
  explicit UnreadBytes(std::shared_ptr<Budget> budget) : budget_(std::move(budget)) {}

  // True if, with `bytes` more, the receiver holds no more than stays free for the others (Choudhury & Hahne, "Dynamic
  // queue length thresholds for shared-memory packet switches", 1998). So one that never reads gets half of the total.
  bool has_capacity(std::size_t bytes) const;
  void add(std::size_t bytes) {
    own_ += bytes;
    budget_->used += bytes;
  }
  void remove(std::size_t bytes) {
    own_ -= bytes;
    budget_->used -= bytes;
  }

 private:
  const std::shared_ptr<Budget> budget_;
  std::atomic<std::size_t> own_ = 0;
};

// Gathers frames and sends them together, because even a small write costs a switch to the I/O thread, an encryption
// and a system call. One thread. `counters` must outlive it.
class SendBuffer {
 public:
  explicit SendBuffer(TransportCounters& counters) : counters_(counters) {}
  std::shared_ptr<UnreadBytes> unread;  // if null, only ZeroMQ's limit on queued writes applies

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
  void discard_refused_write() { refused_.rebuild(); }

 private:
  static constexpr std::size_t kWriteBytes = std::size_t{64} << 10;
  bool send_refused_write(StreamSocket& socket, StreamSocket::Route route);
  void clear();

  TransportCounters& counters_;
  Bytes bytes_;
  std::size_t frames_ = 0;
  zmq::message_t refused_;  // the encrypted write that the socket refused, or empty
};

}  // namespace breakwater
