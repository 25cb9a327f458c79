// Binds an acceptor to all addresses of an endpoint, and explains what fails. Internal to net/.
#pragma once

#include "net/transport/stream_socket.hpp"

namespace breakwater {

// `socket` must outlive it. One thread.
class ListeningPort {
 public:
  explicit ListeningPort(Acceptor& socket) : socket_(socket) {}

  // Listens at `endpoint` (see ReplicaTransportConfig::bind_replicas), unless it listens already. It blocks while it
  // looks up a name. While the port is in use, it retries for `timeout`.
  std::optional<TransportError> listen(const std::string& endpoint, std::chrono::milliseconds timeout = {});
  // True if it listens, and not at `endpoint`.
  bool listens_elsewhere(const std::string& endpoint) const { return !bound_.empty() && endpoint != endpoint_; }
  void stop_listening();

 private:
  int bind(const std::string& address, std::uint16_t port, std::chrono::milliseconds timeout);

  Acceptor& socket_;
  std::string endpoint_;
  std::set<std::string> bound_;  // addresses
  bool has_bound_all_ = false;
};

}  // namespace breakwater
