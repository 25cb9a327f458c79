// Processor time, as the kernel counts it.
#pragma once

#include <sys/types.h>

#include <cstdint>

namespace breakwater {

// The processor time of one process since its start, in microseconds. Both fields are zero if the process is gone.
struct CpuTime {
  double all_us = 0;
  double io_us = 0;  // the part spent in ZeroMQ's own threads, on sockets

  CpuTime& operator+=(const CpuTime& other);
  CpuTime operator-(const CpuTime& other) const { return {all_us - other.all_us, io_us - other.io_us}; }
};
CpuTime cpu_time_of(pid_t pid);

// The time of all the machine's processors together, in kernel ticks since boot.
struct MachineTime {
  std::uint64_t all = 0, idle = 0, stolen = 0;  // stolen: taken by other machines on the same host
};
MachineTime machine_time();

}  // namespace breakwater
