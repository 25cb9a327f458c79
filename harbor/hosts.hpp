// Which hosts are this machine.
#pragma once

#include <string>

namespace breakwater {

// Loopback, or a name or address of one of this machine's interfaces. Each name is looked up once in a process, which
// may take as long as its name server does. One thread.
bool is_local(const std::string& host);
// The same for callers with a deadline: false while a lookup takes longer than a moment.
bool is_known_to_be_local(const std::string& host);

}  // namespace breakwater
