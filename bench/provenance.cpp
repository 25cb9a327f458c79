// Records which program measured a benchmark's result, when, and on which machine.
#include <fmt/chrono.h>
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
  utsname machine{};
  ::uname(&machine);
  return {version(),
          source_commit(),
          fmt::format("{:%FT%TZ}", fmt::gmtime(std::time(nullptr))),
          machine.nodename,
          processor_model().value_or(machine.machine),
          std::string(machine.sysname) + " " + machine.release};
}

}  // namespace breakwater::bench
