// Which ports of this machine are free.
#pragma once

#include <cstdint>
#include <string>

namespace breakwater {

// Whether a replica at `host` could listen on this port now. Port 0 asks only about the host. For a name, and for an
// empty host, the answer is about every IPv4 interface.
bool can_listen(const std::string& host, std::uint16_t port);

// Whether anybody listens at this IPv4 or IPv6 address. It returns at once only for an address of this machine.
bool can_connect(const std::string& address, std::uint16_t port);

// False for an IPv4 or IPv6 address.
bool is_host_name(const std::string& host);

}  // namespace breakwater
