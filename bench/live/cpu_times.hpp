// Processor time, as the kernel counts it.
#pragma once

#include <sys/types.h>

#include <cstdint>

namespace breakwater {

// The processor time of one process since its start, in microseconds. Zero if the process is gone.
double cpu_time_us(pid_t pid);

// The time of all the machine's processors together, in kernel ticks since boot.
struct MachineTime {
  std::uint64_t all = 0, idle = 0, stolen = 0;  // stolen: taken by other machines on the same host
};
MachineTime machine_time();

}  // namespace breakwater
