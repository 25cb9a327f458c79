// A STREAM socket of ZeroMQ: it carries the bytes of TCP connections, and reads no meaning into them. Internal to net/.
#pragma once

#include <zmq.hpp>

#include "net/tcp_connection.hpp"
#include "net/transport.hpp"
#include "net/unread.hpp"

namespace breakwater {

// How often time-outs and paces are looked at.
inline constexpr std::chrono::milliseconds kBetweenLooks{100};

// What is wrong with `limits`, if anything. Ask before a socket is made with them.
std::optional<TransportError> limits_error(const TransportLimits& limits);

// Never blocks. One thread. The constructor throws zmq::error_t; `context` must outlive it.
class StreamSocket {
 public:
  using Route = std::uint32_t;  // ZeroMQ's number of a connection
  struct Options {
    int pieces_ahead;         // of one connection; beyond them ZeroMQ stops reading, and nothing is lost
    std::uint64_t io_thread;  // as a mask; 0: any
  };
  StreamSocket(zmq::context_t& context, const TransportLimits& limits, Options options);
  ~StreamSocket();

  std::optional<TransportError> listen(const std::string& endpoint);
  std::optional<TransportError> connect(const std::string& endpoint);

  // Which of ZeroMQ's events has_ended() tells of. Once, before connect().
  void watch(int events);
  // Since the last call: the connection that connect() made has ended, or could not be made.
  bool has_ended();

  // Up to 8 KiB, valid until the next call. No bytes: the connection begins, or ends. Not every end is told.
  struct Piece {
    Route route;
    ByteView bytes;
  };
  std::optional<Piece> receive();
  // Of a socket that listens.
  std::string_view host_of_last_piece();  // empty when the peer was gone at once
  TcpConnection connection_of_last_piece();
  int listener() const { return listener_; }
  // False when the connection is gone, or at its mark. `receiver`, if any, is charged until the bytes are written.
  bool send(Route route, Bytes bytes, std::shared_ptr<Receiver> receiver = nullptr);

  // Readable when there is news, but once only, and a send may swallow that. So the caller calls wake() when it is
  // readable, and waits for it only while there cannot be input. Asking an empty socket would cost two system calls.
  int descriptor() const { return descriptor_; }
  void wake() { may_have_input_ = true; }
  bool may_have_input() const { return may_have_input_; }
  zmq::socket_t& handle() { return socket_; }

 private:
  bool address_to(Route route);

  zmq::socket_t socket_;
  zmq::socket_t events_;
  int descriptor_;
  int listener_ = -1;
  std::string port_;  // where it listens
  zmq::message_t piece_;
  bool may_have_input_ = true;
};

}  // namespace breakwater
