#include "app/node/os/scheduling.hpp"

#include <sched.h>
#include <sys/resource.h>

namespace breakwater {

static void choose_class(int policy) {
  const sched_param no_priority{};
  ::sched_setscheduler(0, policy, &no_priority);
}

void prefer_throughput() { choose_class(SCHED_BATCH); }

void allow_many_connections() {
  rlimit descriptors{};
  if (::getrlimit(RLIMIT_NOFILE, &descriptors) != 0) return;
  descriptors.rlim_cur = descriptors.rlim_max;
  ::setrlimit(RLIMIT_NOFILE, &descriptors);
}

void prefer_latency() { choose_class(SCHED_OTHER); }

}  // namespace breakwater
