// ZeroMQ's STREAM sockets, which carry the bytes between members. Internal to net/.
#pragma once

#include "net/transport/stream_socket.hpp"

namespace zmq {
class context_t;
}

namespace breakwater {

// Owns ZeroMQ's threads, and must outlive its sockets. Every function throws std::system_error.
class ZmqSockets {
 public:
  ZmqSockets();
  ~ZmqSockets();

  std::unique_ptr<Acceptor> make_acceptor(const TransportLimits& limits);
  // If the connector `only_sends`, the kernel drops its unsent bytes when it closes.
  std::unique_ptr<Connector> make_connector(const TransportLimits& limits, bool only_sends);

 private:
  std::unique_ptr<zmq::context_t> context_;
};

}  // namespace breakwater
