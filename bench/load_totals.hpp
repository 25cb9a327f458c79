// What happened to the commands that a load has sent.
#pragma once

#include <map>
#include <string>

#include "bench/histogram.hpp"

namespace breakwater {

struct LoadTotals {
  std::uint64_t commands = 0;  // accepted, refused or unknown
  std::uint64_t accepted = 0, unknown = 0;
  std::map<std::string, std::uint64_t> refused, not_sent;  // by reason
  bench::Histogram latency_us;                             // from each call to its answer; once for each command

  // Counts `sent` commands as having an unknown outcome, because nobody waits for them any longer.
  void give_up(std::uint64_t sent) {
    commands += sent;
    unknown += sent;
  }
};

}  // namespace breakwater
