// Talks to systemd, if it started this process: sd_notify(3) and the level prefixes of sd-daemon(3).
#pragma once

#include <string>

namespace breakwater {

// Sends lines such as "READY=1" or "STATUS=...". It never blocks, and does nothing without a service manager. If
// systemd is busy, the lines arrive later, and only the latest one for each variable.
void notify_systemd(const std::string& lines);

enum class Severity { critical = 2, error = 3, warning = 4, info = 6, debug = 7 };  // as in syslog(3)
bool is_stderr_journal();
// Returns the prefix that tells the journal a line's level. The journal removes it.
std::string journal_prefix(Severity severity);

}  // namespace breakwater
