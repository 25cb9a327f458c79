// A ZeroMQ STREAM socket. It carries the bytes of TCP connections without interpreting them. Internal to net/.
#pragma once

#include <zmq.hpp>

#include "net/transport/tcp_connection.hpp"
#include "net/transport/transport.hpp"

namespace breakwater {

// How often deadlines are checked.
inline constexpr std::chrono::milliseconds kPollInterval{100};
// How long a connection stays open after the key at either end has been replaced or revoked. Meanwhile the peer can
// read what was sent, or prove its next key.
inline constexpr std::chrono::seconds kDrainTime{1};

// Returns an error if `limits` is invalid. Call it before you create a socket with these limits.
std::optional<TransportError> limits_error(const TransportLimits& limits);
// Explains an exception from the constructor of a socket, a context or a TlsIdentity.
TransportError setup_error(const std::exception& error);

// Returns a context whose threads run already. ZeroMQ can abort while it starts them, so this first checks that the
// process has descriptors to spare. Throws std::system_error or zmq::error_t.
zmq::context_t start_context(int io_threads);

// Only listen() may block. One thread. The constructor throws zmq::error_t; `context` must outlive it.
class StreamSocket {
 public:
  using Route = std::uint32_t;  // ZeroMQ's number of a connection
  struct Options {
    int pieces_ahead;         // how many 8 KiB pieces ZeroMQ reads ahead per connection; it drops none
    int kernel_buffer;        // bytes per connection and direction; Linux doubles it; -1: automatic
    std::uint64_t io_thread;  // which of ZeroMQ's I/O threads to use, as a bit mask
  };
  // Between replicas, ZeroMQ reads a whole batch ahead. Client connections get less, as there may be thousands.
  static constexpr Options kForReplicas{128, -1, 1}, kForClients{8, 256 * 1024, 2};
  StreamSocket(zmq::context_t& context, const TransportLimits& limits, Options options);
  ~StreamSocket();

  // Listens at `endpoint` (see ReplicaTransportConfig::bind_replicas), unless the socket listens already. While the
  // port is in use, it retries for `timeout`.
  std::optional<TransportError> listen(const std::string& endpoint, std::chrono::milliseconds timeout = {});
  // True if the socket listens, and not at `endpoint`.
  bool listens_elsewhere(const std::string& endpoint) const { return !bound_.empty() && endpoint != asked_; }
  // ZeroMQ also closes the listener's connections, and does not report their end.
  void stop_listening();

  // Prepares the socket for one outgoing connection at a time. Call it once. Throws zmq::error_t.
  void prepare_to_connect(zmq::context_t& context);
  // Makes one attempt to connect. The host in `endpoint` must be an IP address, not a name.
  bool connect(const std::string& endpoint);
  void disconnect();
  // True if the connection from connect() has ended or failed since the last call.
  bool has_ended();

  // Up to 8 KiB, valid until the next call. An empty piece marks the start or the end of a connection. ZeroMQ does not
  // report every end.
  struct Piece {
    Route route;
    ByteView bytes;
  };
  std::optional<Piece> receive();
  std::string_view host_of_last_piece();  // empty when the peer was gone at once
  TcpConnection connection_of_last_piece();

  // Sends `bytes`, which must not be empty. If the connection is gone or full, returns false and leaves `bytes` intact.
  bool send(Route route, zmq::message_t& bytes);

  // A descriptor to poll, and whether input may be pending. ZeroMQ signals only once, and a send may consume the
  // signal, so wait only while `is_set` is false. The flag saves the two system calls of reading an empty socket.
  struct Signal {
    int descriptor;
    bool is_set = true;  // the caller sets it when the descriptor is readable
  };
  Signal& input_signal() { return input_; }
  void wake() { input_.is_set = true; }
  bool may_have_input() const { return input_.is_set; }
  // The signal for has_ended(), used like input_signal().
  Signal& end_signal() { return end_; }
  bool may_have_ended() const { return end_.is_set; }

 private:
  int bind(const std::string& endpoint, std::chrono::milliseconds timeout);

  zmq::socket_t socket_;
  zmq::socket_t events_;
  Signal input_, end_{-1};
  std::string asked_, port_;                  // the endpoint given to listen() or connect(); a listener's port
  std::map<std::string, std::string> bound_;  // each bound endpoint, mapped to ZeroMQ's own name for it
  std::string abandoned_;                     // the endpoint of the previous connect(), unless it was `asked_`
  bool listens_ = false;                      // listen() has bound all addresses
  zmq::message_t piece_;
};

}  // namespace breakwater
