// The plain sockets of the client port. Internal to net/.
#pragma once

#include "net/transport/stream_socket.hpp"

namespace breakwater {

// The input signal's descriptor is an epoll of all its sockets. The rest of a write leaves only in receive(), and for
// `linger_ms` in the destructor. Throws std::system_error.
std::unique_ptr<Acceptor> make_tcp_acceptor(const TransportLimits& limits);

}  // namespace breakwater
