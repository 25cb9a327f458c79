// Sockets that carry the bytes of TCP connections without interpreting them. Internal to net/.
//
// Clients and the client port use plain sockets (TcpConnector, make_tcp_acceptor()). Members reach each other through
// ZeroMQ (ZmqSockets). TLS, frames and all limits lie above these interfaces.
#pragma once

#include "net/transport/unread_bytes.hpp"

namespace breakwater {

// How often deadlines are checked.
inline constexpr std::chrono::milliseconds kPollInterval{100};
// How long a connection stays open after the key at either end has been replaced or revoked. Meanwhile the peer can
// read what was sent, or prove its next key.
inline constexpr std::chrono::seconds kDrainTime{1};

// For every connection. One whose bytes are not acknowledged is closed, so that a healed partition does not wait for
// TCP's back-off.
inline constexpr int kUnacknowledgedMs = 10000, kKeepAliveIdleS = 10, kKeepAliveIntervalS = 5, kKeepAliveProbes = 3;
inline constexpr int kMinHighWaterMark = 4;  // a handshake must fit

// Returns an error if `limits` is invalid. Call it before you create a socket with these limits.
std::optional<TransportError> limits_error(const TransportLimits& limits);
// Explains an exception from the constructor of a socket or a TlsIdentity.
TransportError setup_error(const std::exception& error);

// No function blocks. One thread. The constructors throw std::system_error.
class StreamSocket {
 public:
  using Clock = std::chrono::steady_clock;
  virtual ~StreamSocket() = default;

  using Route = std::uint64_t;  // names one connection of this socket
  struct Piece {
    enum class Kind : std::uint8_t { start, bytes, end };
    Kind kind;
    Route route;
    ByteView bytes = {};  // valid until the next call; at a listener's `start`, the peer's address as text, or empty
  };
  virtual std::optional<Piece> receive() = 0;
  // Takes `write`. If the connection is gone, or has `high_water_mark` writes queued, returns false and leaves it
  // intact.
  virtual bool send(Route route, Write& write) = 0;

  // A descriptor to poll, and whether input may be pending. Wait only while the flag is false, because ZeroMQ signals
  // only once. The flag also saves the system calls of reading an empty socket.
  struct Signal {
    int descriptor = -1;
    bool is_set = true;  // the caller sets it when the descriptor is readable
  };
  Signal& input_signal() { return input_; }
  void wake() { input_.is_set = true; }
  virtual bool may_have_input() const { return input_.is_set; }

 protected:
  Signal input_;
};

// Has one outgoing connection at a time.
class Connector : public StreamSocket {
 public:
  // Makes one attempt to connect to an IP address. It fails at once, or later by has_ended().
  virtual bool connect(const std::string& address, std::uint16_t port) = 0;
  virtual void disconnect() = 0;
  // True if the connection has ended or failed since the last call. receive() may still have its last bytes.
  virtual bool has_ended() = 0;
  // The signal for has_ended(), used like input_signal().
  Signal& end_signal() { return end_; }
  bool may_have_ended() const { return end_.is_set; }
  // The round-trip time, as the kernel has smoothed it, if this kind of socket tells it.
  virtual std::optional<std::chrono::microseconds> round_trip() const { return std::nullopt; }

 protected:
  Signal end_;
};

// Has the connections of a listening port. When one closes, the kernel drops its unsent bytes, so it holds no memory.
class Acceptor : public StreamSocket {
 public:
  // Also listens at this IP address, or at every interface for `*`. Returns 0, or the number of the error.
  virtual int bind(const std::string& address, std::uint16_t port) = 0;
  // Frees all addresses. The caller has closed all connections.
  virtual void unbind() = 0;
  // Ends the connection. The caller ignores any later piece of it.
  virtual void close(Route route) = 0;
  // At the client port, a connection gets one piece in each turn. This gives it another, if it has more bytes.
  virtual void read_on(Route) {}
  // Call it after the pieces of each turn, and at least every kPollInterval.
  virtual void maintain(Clock::time_point now) = 0;
};

}  // namespace breakwater
