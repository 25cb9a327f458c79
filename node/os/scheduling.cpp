#include "node/os/scheduling.hpp"

#include <sched.h>
#include <sys/resource.h>

namespace breakwater {

constexpr sched_param kNoPriority{};

void prefer_throughput() { ::sched_setscheduler(0, SCHED_BATCH, &kNoPriority); }

void allow_many_connections() {
  rlimit descriptors{};
  if (::getrlimit(RLIMIT_NOFILE, &descriptors) != 0) return;
  descriptors.rlim_cur = descriptors.rlim_max;
  ::setrlimit(RLIMIT_NOFILE, &descriptors);
}

void prefer_latency() { ::sched_setscheduler(0, SCHED_OTHER, &kNoPriority); }

}  // namespace breakwater
