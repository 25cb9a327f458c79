// The windows of a measurement, and the rules for a valid window.
#pragma once

#include <optional>
#include <string>

#include "bench/histogram.hpp"

namespace breakwater::bench {

// Zero if `b` is zero.
inline double quotient(std::uint64_t a, std::uint64_t b) {
  return b == 0 ? 0 : static_cast<double>(a) / static_cast<double>(b);
}

// The observations during one interval of a load.
struct Window {
  double seconds = 0;
  std::uint64_t commands = 0;    // answered
  std::uint64_t refused = 0;     // answered with a refusal that the case does not expect
  std::uint64_t unanswered = 0;  // given up
  Histogram latency_us;          // from the caller's call to its answer; it counts once per command

  // From the replicas' reports at both ends.
  std::uint64_t slots = 0, requests = 0;                     // executed meanwhile, by the replica that executed most
  std::uint64_t last_view = 0;                               // the highest view of any replica at the end
  std::uint64_t hand_overs = 0, unplanned_view_changes = 0;  // at the replica that counted most
  std::uint64_t lag_slots = 0;                               // the largest lag of a replica at the end
  std::uint32_t silent_replicas = 0;                         // replicas that did not report

  double intended_commands = 0;  // open loop: the commands that were due in this window

  // The processor time of all replicas and clients, in microseconds. It omits replicas that others have started.
  double cpu_us = 0;
  // Shares of the machine's processors: idle, taken by other machines on the host, and taken by other local processes.
  double idle_share = 0, stolen_share = 0, others_share = 0;
  // Totals over all replicas.
  std::uint64_t verifications = 0, bytes_sent = 0;

  double throughput_per_s() const { return seconds > 0 ? static_cast<double>(commands) / seconds : 0; }
  double requests_per_slot() const { return quotient(requests, slots); }
};

struct ValidityLimits {
  std::uint64_t lag_slots = 512;  // the log window: a replica that is further behind no longer takes part
  double late_share = 0.05;       // open loop: the share of the due commands that may be late
  bool open_loop = false;
  bool is_synced = true;  // durable, and the stores lie on a disk that syncs
};
// Returns the first reason why the window is invalid, in one line. Returns nothing for a valid window.
std::optional<std::string> why_invalid(const Window& window, const ValidityLimits& limits);

// The median and range of several figures. All fields are zero if there are no figures.
struct Spread {
  double median = 0, low = 0, high = 0;
  double mean = 0;  // geometric, as in Estimate
};
Spread spread_of(std::vector<double> values);

}  // namespace breakwater::bench
