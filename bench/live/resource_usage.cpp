#include "bench/live/resource_usage.hpp"

#include <unistd.h>

#include <algorithm>

namespace breakwater {

ResourceUsage::ResourceUsage(const LiveGroup& group, pid_t attacker)
    : group_(group), attacker_(attacker), before_(sample()), since_(ClientProxy::Clock::now()) {}

ResourceUsage::Sample ResourceUsage::sample() const {
  Sample seen;
  for (const auto& [id, pid] : group_.processes()) {
    seen.cpu_us[pid] = cpu_time_of(pid).all_us;
    if (pid != attacker_) seen.peaks[pid] = peak_memory_of(pid);
  }
  for (const pid_t pid : {attacker_, ::getpid()}) {
    if (pid > 0) seen.cpu_us[pid] = cpu_time_of(pid).all_us;
  }
  seen.machine = machine_time();
  return seen;
}

ResourceUsage::Figures ResourceUsage::until_now() const {
  const Sample now = sample();
  const double seconds = std::chrono::duration<double>(ClientProxy::Clock::now() - since_).count();
  Figures figures;
  double all_us = 0;
  for (const auto& [pid, us] : now.cpu_us) {
    const auto before = before_.cpu_us.find(pid);
    const double taken_us = before == before_.cpu_us.end() ? us : us - before->second;
    const bool is_replica = std::ranges::any_of(group_.processes(), [&](const auto& r) { return r.second == pid; });
    all_us += taken_us;
    if (is_replica) figures.replica_cpus += taken_us / 1e6 / seconds;
    if (pid == attacker_) figures.attacker_cpus = taken_us / 1e6 / seconds;
  }
  for (const auto& [pid, peak] : now.peaks) {
    const auto before = before_.peaks.find(pid);
    if (before == before_.peaks.end()) continue;
    figures.memory_growth_bytes = std::max(figures.memory_growth_bytes, peak - std::min(peak, before->second));
  }
  const auto ticks = static_cast<double>(now.machine.all - before_.machine.all);
  const auto idle = static_cast<double>(now.machine.idle - before_.machine.idle);
  const double own = all_us / 1e6 * static_cast<double>(::sysconf(_SC_CLK_TCK));
  if (ticks > 0) figures.others_share = std::max(0.0, (ticks - idle - own) / ticks);
  return figures;
}

}  // namespace breakwater
