#include <sys/utsname.h>

#include <ctime>
#include <fstream>

#include "bench/result.hpp"
#include "breakwater/version.hpp"

namespace breakwater::bench {

namespace {

// Some processors, such as many from ARM, have no model name.
std::optional<std::string> processor_model() {
  std::ifstream in("/proc/cpuinfo");
  for (std::string line; std::getline(in, line);) {
    const std::size_t colon = line.find(": ");
    if (line.starts_with("model name") && colon != std::string::npos) return line.substr(colon + 2);
  }
  return std::nullopt;
}

}  // namespace

Provenance provenance_now() {
  const std::time_t now = std::time(nullptr);
  std::tm utc{};
  char date[32] = {};
  std::strftime(date, sizeof date, "%Y-%m-%dT%H:%M:%SZ", ::gmtime_r(&now, &utc));
  utsname machine{};
  ::uname(&machine);
  return {version(),
          source_commit(),
          date,
          machine.nodename,
          processor_model().value_or(machine.machine),
          std::string(machine.sysname) + " " + machine.release};
}

}  // namespace breakwater::bench
