// Checks the syntax of a host name or address, as given in cluster.toml or on the command line.
#pragma once

#include <string>

namespace breakwater {

// True if `host` has the form of a host name or an IP address, without a port. It looks nothing up. Any thread.
bool is_host(const std::string& host);

}  // namespace breakwater
