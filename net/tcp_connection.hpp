// The TCP connection behind one of ZeroMQ's, for what ZeroMQ has no call for. Internal to net/.
#pragma once

#include <cstdint>
#include <set>
#include <string>

namespace breakwater {

// ZeroMQ's I/O thread may close the descriptor at any moment, and another connection may get its number. The kernel's
// own name of the socket tells whether it is still the one that the constructor saw.
class TcpConnection {
 public:
  // The number may be a later connection's already. Unless that one has the same ends, nothing is ever done to it.
  TcpConnection(int descriptor, std::string_view peer_host, std::string_view own_port);

  // ZeroMQ cleans up once its last pieces are received. Its own call to close waits until the peer has read everything,
  // and leaks the descriptor if the peer resets a connection whose queue is full.
  void shut_down() const;
  // The kernel drops what comes, as a bad link would. The sender's kernel keeps it and sends it again, at longer and
  // longer intervals.
  void keep_waiting(bool waits) const;

 private:
  int descriptor_;
  std::uint64_t cookie_;
};

// What tells strangers apart: the 4 bytes of an IPv4 address, or the first 8 of an IPv6 address, since a host has
// millions of addresses there. Empty when `host` is neither.
std::string address_of(std::string_view host);

// Until the next call, the kernel drops each attempt of these addresses to connect to this listener. The empty address
// stands for all. The sender's kernel tries again a second later.
void keep_newcomers_waiting(int listener, const std::set<std::string>& addresses);

}  // namespace breakwater
