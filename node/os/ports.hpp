// Probes TCP ports: whether one is free, whether somebody listens, and whether a listener hangs.
#pragma once

#include <chrono>
#include <cstdint>
#include <string>

namespace breakwater {

// Whether a replica at `host` could listen on this port now. Port 0 tests only the address. For a host name, and for an
// empty `host`, it tests every IPv4 interface.
bool can_listen(const std::string& host, std::uint16_t port);

// Whether anybody listens at this IPv4 or IPv6 address of this machine, even if it accepts nothing. Blocks for at most
// 100 ms, which may be too short for another machine.
bool can_connect(const std::string& address, std::uint16_t port);

enum class PortState : std::uint8_t {
  unreachable,  // no connection opens
  reacts,       // it opens, and gets an answer or is closed
  silent,       // it opens, and then stays silent; that may be the server or a proxy
};
// Sends a few bytes that are no TLS handshake, to which a working TLS server reacts by ending the connection. Blocks
// for at most twice `timeout`, which must be positive.
PortState probe_port(const std::string& address, std::uint16_t port, std::chrono::seconds timeout);

// False for an IPv4 or IPv6 address.
bool is_host_name(const std::string& host);

}  // namespace breakwater
