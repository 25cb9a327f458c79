#include "bench/live/group_meter.hpp"

#include <unistd.h>

#include <algorithm>
#include <ctime>
#include <fstream>
#include <thread>

#include "admin/health/group_status.hpp"
#include "admin/interrupts.hpp"
#include "admin/process/live_group.hpp"

namespace breakwater {

namespace {

// The processor time of all threads of a process, since its start. Zero if the process is gone.
double cpu_time_us(pid_t pid) {
  clockid_t clock{};
  timespec time{};
  if (::clock_getcpuclockid(pid, &clock) != 0 || ::clock_gettime(clock, &time) != 0) return 0;
  return static_cast<double>(time.tv_sec) * 1e6 + static_cast<double>(time.tv_nsec) / 1e3;
}

// The frames that a replica has sent to replicas and clients. Reports have no field for it, so it is a named counter.
std::uint64_t messages_of(const StatusReport& report) {
  return figure_of(report.debug_counters, std::string("frames_out"));
}

std::uint64_t syncs_of(const StatusReport& report) {
  std::uint64_t syncs = 0;
  for (const auto& [bound, count] : report.syncs.counts) syncs += count;
  return syncs;
}

// The increase of a counter, or 0 if it fell because its replica restarted.
double growth(std::uint64_t before, std::uint64_t after) {
  return static_cast<double>(after - std::min(after, before));
}

void add_counts(bench::Work& work, const StatusReport& before, const StatusReport& after) {
  work.signatures += growth(before.signatures_made, after.signatures_made);
  work.verifications += growth(before.verifications_done, after.verifications_done);
  // The + 1 leaves out the frame that carried the earlier report, which that report could not count.
  work.messages += growth(messages_of(before) + 1, messages_of(after));
  work.bytes += growth(before.bytes_out + encode_status(before).size(), after.bytes_out);
  work.syncs += growth(syncs_of(before), syncs_of(after));
  work.slots = std::max(work.slots, growth(before.slots, after.slots));
  work.requests = std::max(work.requests, growth(before.requests, after.requests));
  work.hand_overs = std::max(work.hand_overs, growth(view_changes_of(before).planned, view_changes_of(after).planned));
}

}  // namespace

StatusSampler::StatusSampler(const ClusterDir& cluster)
    : replicas_(cluster.quorums().ids()), client_(cluster, asking_client(cluster)) {}

void StatusSampler::ask() {
  latest_.clear();
  const Bytes question = encode_frame(StatusQuery{false});
  for (const ReplicaId id : replicas_) client_.send(id, question);
}

void StatusSampler::receive() {
  if (latest_.size() == replicas_.size()) return;
  constexpr auto kNoWait = std::chrono::milliseconds(0);
  if (ClientTransport::wait_any({&client_.transport()}, kNoWait).empty()) return;
  for (auto& [id, report] : poll_reports(client_, kNoWait)) latest_[id] = std::move(report);
}

GroupMeter::GroupMeter(const ClusterDir& cluster)
    : cluster_(cluster), sampler_(cluster), reporting_(cluster.config.replicas.size()) {}

// Reads all counters. It waits only for as many replicas as answered last time, so a dead one costs one timeout.
GroupMeter::Reading GroupMeter::read() {
  using namespace std::chrono_literals;
  const auto deadline = std::chrono::steady_clock::now() + 5s;
  sampler_.ask();
  do {
    if (was_interrupted()) throw ExperimentFailed("interrupted");
    std::this_thread::sleep_for(500us);
    sampler_.receive();
  } while (sampler_.latest().size() < std::max<std::size_t>(reporting_, 1) &&
           std::chrono::steady_clock::now() < deadline);
  reporting_ = sampler_.latest().size();

  std::string label;
  double user = 0, nice = 0, system = 0, idle = 0, iowait = 0, irq = 0, softirq = 0, steal = 0;
  std::ifstream("/proc/stat") >> label >> user >> nice >> system >> idle >> iowait >> irq >> softirq >> steal;
  const double tick_us = 1e6 / static_cast<double>(::sysconf(_SC_CLK_TCK));
  Reading reading{.reports = sampler_.latest(),
                  .replica_us = {},
                  .clients_us = cpu_time_us(::getpid()),
                  .machine_us = tick_us * (user + nice + system + idle + iowait + irq + softirq + steal),
                  .idle_us = tick_us * (idle + iowait),
                  .stolen_us = tick_us * steal};
  for (const auto& [id, pid] : processes_) reading.replica_us[id] = cpu_time_us(pid);
  return reading;
}

void GroupMeter::start(Processes processes) {
  processes_ = std::move(processes);
  if (!processes_.empty()) reporting_ = std::min(reporting_, processes_.size());
  before_ = read();
}

bench::Work GroupMeter::stop() {
  after_ = read();
  bench::Work work{.own_us = after_.clients_us - before_.clients_us,
                   .machine_us = after_.machine_us - before_.machine_us,
                   .idle_us = after_.idle_us - before_.idle_us,
                   .stolen_us = after_.stolen_us - before_.stolen_us};
  for (const auto& [id, report] : after_.reports) {
    if (before_.reports.contains(id)) add_counts(work, before_.reports.at(id), report);
  }
  for (const auto& [id, us] : after_.replica_us) {
    const double used_us = std::max(0.0, us - before_.replica_us.at(id));
    work.own_us += used_us;
    work.busiest_us = std::max(work.busiest_us, used_us);
  }
  // The time of other programs is known only if we started the replicas. Otherwise it would include them.
  if (!processes_.empty()) work.others_us = work.machine_us - work.idle_us - work.stolen_us - work.own_us;
  return work;
}

bench::GroupHealth GroupMeter::health() const {
  bench::GroupHealth health{.unreported_replicas = cluster_.config.replicas.size()};
  std::set<std::uint64_t> executed;
  for (const auto& [id, report] : after_.reports) {
    if (!before_.reports.contains(id)) continue;
    --health.unreported_replicas;
    executed.insert(report.executed.value);
    health.has_changed_view |= view_changes_of(report).unplanned > view_changes_of(before_.reports.at(id)).unplanned;
  }
  health.has_laggard =
      !executed.empty() && *executed.rbegin() - *executed.begin() > cluster_.config.protocol.log_window;
  return health;
}

}  // namespace breakwater
