// Finds out whether a host is this machine.
#pragma once

#include <string>

namespace breakwater {

// True for loopback, and for a name or address of one of this machine's interfaces. A process looks up each name once,
// and waits as long as the name server takes. Any thread.
bool is_local(const std::string& host);
// Like is_local(), for callers with a deadline: returns false instead of waiting for a slow name server.
bool is_known_to_be_local(const std::string& host);
// True if the lookup of this name has ended without an address. Such a name is looked up again after a minute.
bool is_known_to_have_no_address(const std::string& host);

}  // namespace breakwater
