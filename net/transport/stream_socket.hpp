// A ZeroMQ STREAM socket. It carries the bytes of TCP connections without interpreting them. Internal to net/.
#pragma once

#include <zmq.hpp>

#include "net/transport/send_budget.hpp"
#include "net/transport/tcp_connection.hpp"
#include "net/transport/transport.hpp"

namespace breakwater {

// How often timeouts and rate limits are checked.
inline constexpr std::chrono::milliseconds kPollInterval{100};
// How long a retired connection stays open, so that its peer can read what was sent. Closing it would discard that.
inline constexpr std::chrono::seconds kDrainTime{1};

// Returns an error if `limits` is invalid. Call it before you create a socket with these limits.
std::optional<TransportError> limits_error(const TransportLimits& limits);
// Explains an exception from the constructor of a socket or a context.
TransportError setup_error(const zmq::error_t& error);

// Only listen() may block. One thread. The constructor throws zmq::error_t; `context` must outlive it.
class StreamSocket {
 public:
  using Route = std::uint32_t;  // ZeroMQ's number of a connection
  struct Options {
    int pieces_ahead;         // per connection; beyond this ZeroMQ stops reading, and nothing is lost
    std::uint64_t io_thread;  // as a mask; 0: any
    int kernel_buffer = -1;   // per connection and direction; -1: it grows as needed
  };
  StreamSocket(zmq::context_t& context, const TransportLimits& limits, Options options);
  ~StreamSocket();

  // Does nothing if `endpoint` is empty or the socket listens already. Tries for `timeout` while the port is in use.
  std::optional<TransportError> listen(const std::string& endpoint, std::chrono::milliseconds timeout = {});
  // True if the socket listens, and `endpoint` means another address or none.
  bool listens_elsewhere(const std::string& endpoint) const;
  // ZeroMQ also closes the listener's connections, and does not report their end.
  void stop_listening();
  std::optional<TransportError> connect(const std::string& endpoint);

  // Selects the ZeroMQ events that has_ended() reports. Call it once, before connect().
  void watch(int events);
  // True if the connection from connect() has ended or failed since the last call.
  bool has_ended();

  // Up to 8 KiB, valid until the next call. An empty piece marks the start or the end of a connection. ZeroMQ does not
  // report every end.
  struct Piece {
    Route route;
    ByteView bytes;
  };
  std::optional<Piece> receive();
  int descriptor_of_last_piece() { return zmq_msg_get(piece_.handle(), ZMQ_SRCFD); }
  // Only for a listening socket.
  std::string_view host_of_last_piece();  // empty when the peer was gone at once
  TcpConnection connection_of_last_piece();
  int listener() const { return listener_; }
  // Returns false if the connection is gone or at its high-water mark. `receiver`, if given, is charged until the bytes
  // are written.
  bool send(Route route, Bytes bytes, std::shared_ptr<Receiver> receiver = nullptr);

  // The descriptor signals new events only once, and a send may consume the signal. So the caller calls wake() when it
  // is readable, and waits on it only when there can be no input. Polling an empty socket would cost two system calls.
  struct Signal {
    int descriptor;
    bool is_set = true;  // the caller sets it when the descriptor is readable
  };
  Signal& input_signal() { return input_; }
  void wake() { input_.is_set = true; }
  bool may_have_input() const { return input_.is_set; }
  // The same for has_ended().
  Signal& end_signal() { return end_; }
  bool may_have_ended() const { return end_.is_set; }
  zmq::socket_t& handle() { return socket_; }

 private:
  bool address_to(Route route);

  zmq::socket_t socket_;
  zmq::socket_t events_;
  Signal input_, end_;
  bool is_watched_ = false;
  int listener_ = -1;
  std::string asked_, bound_;  // where it listens, as given to ZeroMQ and as ZeroMQ names it
  std::string port_;
  zmq::message_t piece_;
};

}  // namespace breakwater
