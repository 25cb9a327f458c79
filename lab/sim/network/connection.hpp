// The connections of the simulated network, in place of TCP and TLS. A connection belongs to the two keys that made it.
#pragma once

#include <deque>
#include <memory>

#include "lab/sim/cluster/party.hpp"
#include "net/transport/transport.hpp"

namespace breakwater::sim {

struct Frame {
  std::shared_ptr<const Bytes> bytes;  // never null or empty
  std::uint32_t settings_checksum = 0;
};

inline Frame make_frame(ByteView bytes, std::uint32_t settings_checksum = 0) {
  return {std::make_shared<const Bytes>(bytes.begin(), bytes.end()), settings_checksum};
}

class Inbox;

// One direction of a connection.
struct Pipe {
  Party* from;
  Party* to;
  Inbox* inbox;              // of the receiver; null once that has closed the connection
  std::uint32_t sender;      // the replica's or client's id, as the receiver knows it
  std::uint64_t connection;  // a number that no other connection has
  bool is_stalled = false;   // it stays open, and carries nothing more
  std::uint64_t last_arrival_ms = 0;
  std::deque<Frame> unread = {};

  void close() {
    inbox = nullptr;
    unread.clear();
  }
};

struct Connection {
  Pipe up, down;  // to the listener, and back
  TransportPublicKey dialer_key;
  bool is_at_client_port;
  bool has_ended = false;  // one side has closed it, and the other can see that
};

// The frames that have arrived at one socket. Its connections take turns, as real ones do.
class Inbox {
 public:
  static constexpr std::size_t kMaxUnread = 4096;  // for each connection; more frames are lost

  explicit Inbox(Party& owner) : owner_(owner) {}

  void add(const std::shared_ptr<Pipe>& pipe, Frame frame) {
    if (pipe->unread.size() >= kMaxUnread) return;
    if (pipe->unread.empty()) ready_.push_back(pipe);
    pipe->unread.push_back(std::move(frame));
  }

  // Gives `read` up to `max_frames`, and no more once they have `max_bytes`. Reading costs the owner time. Returns how
  // many frames it read.
  template <class Read>
  std::size_t read(std::size_t max_frames, std::size_t max_bytes, const Read& read) {
    std::size_t frames = 0;
    for (std::size_t bytes = 0; !ready_.empty() && frames < max_frames && bytes < max_bytes;) {
      const std::shared_ptr<Pipe> pipe = std::move(ready_.front());
      ready_.pop_front();
      if (pipe->unread.empty()) continue;  // it was closed

      const Frame frame = std::move(pipe->unread.front());
      pipe->unread.pop_front();
      if (!pipe->unread.empty()) ready_.push_back(pipe);
      ++frames;
      bytes += frame.bytes->size();
      owner_.spend(std::chrono::nanoseconds(InputWork{frame.bytes->size()}.price()));
      read(*pipe, frame);
    }
    if (!ready_.empty()) owner_.wake();
    return frames;
  }

 private:
  Party& owner_;
  std::deque<std::shared_ptr<Pipe>> ready_;
};

}  // namespace breakwater::sim
