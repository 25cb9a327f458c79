#include "bench/live/cpu_times.hpp"

#include <fmt/format.h>

#include <filesystem>
#include <fstream>
#include <string>

namespace breakwater {

// schedstat counts in nanoseconds, while stat counts in ticks of ten milliseconds. Threads that have ended are not
// counted, but no thread ends while a replica runs.
double cpu_time_us(pid_t pid) {
  double sum = 0;
  std::error_code gone;
  const std::filesystem::path tasks = fmt::format("/proc/{}/task", pid);
  std::filesystem::directory_iterator task(tasks, gone);
  for (; !gone && task != std::filesystem::directory_iterator(); task.increment(gone)) {
    if (double ran_ns = 0; std::ifstream(task->path() / "schedstat") >> ran_ns) sum += ran_ns / 1000;
  }
  return sum;
}

// user, nice, system, idle, iowait, irq, softirq, steal.
MachineTime machine_time() {
  std::ifstream stat("/proc/stat");
  std::string word;
  stat >> word;
  MachineTime time;
  std::uint64_t ticks = 0;
  for (int field = 0; field < 8 && stat >> ticks; ++field) {
    time.all += ticks;
    if (field == 3 || field == 4) time.idle += ticks;
    if (field == 7) time.stolen += ticks;
  }
  return time;
}

}  // namespace breakwater
