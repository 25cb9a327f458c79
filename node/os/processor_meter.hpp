// Splits the processor time of this process by activity (core/activity.hpp).
#pragma once

#include "core/activity.hpp"
#include "net/codec/status.hpp"

namespace breakwater {

// Processor time since a process started. The parts add up to that of all its threads, the kernel's work included.
struct ActivityTotals {
  std::array<std::uint64_t, kActivityNames.size()> us{};  // by Activity
  // How long the main thread has run, and how long it was ready, but had no core. 0 if the kernel does not say.
  std::uint64_t loop_running_us = 0, loop_waiting_us = 0;

  // They travel among the report's named counters, so a replica that lacks them reports zeros.
  static ActivityTotals in(const StatusReport& report);
  void add_to(StatusReport& report) const;
};

// Call it on the main thread, before any other thread starts. The time of ZeroMQ's I/O thread is `messages`. Any
// other time outside an ActivityScope is `other`.
void start_processor_meter();
// Call it on the main thread.
ActivityTotals read_processor_meter();

}  // namespace breakwater
