#include "node/os/processor_meter.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <atomic>
#include <filesystem>
#include <fstream>
#include <utility>

#include "node/os/clocks.hpp"
#include "node/os/scheduling.hpp"

namespace breakwater {

namespace {

std::array<std::atomic<std::int64_t>, kActivityNames.size()> activity_ns{};

struct ThreadAccount {
  Activity activity = Activity::other;
  std::chrono::steady_clock::time_point since = {};
  std::chrono::nanoseconds charged = {};  // to all activities
};
constinit thread_local ThreadAccount thread_account;

// Reading a thread's processor time is a system call of up to a microsecond, twenty times the price of the steady
// clock. So a stretch is charged by the steady clock if it is too short to hold a sleep or another thread's turn. An
// activity that only computes never sleeps. The next reading of the processor time corrects any error.
std::chrono::microseconds longest_unbroken_stretch(Activity activity) {
  const bool only_computes =
      activity == Activity::signing || activity == Activity::verifying || activity == Activity::execution;
  return std::chrono::microseconds(only_computes ? 150 : 20);
}

Activity switch_activity(Activity next) {
  ThreadAccount& account = thread_account;
  const auto now = std::chrono::steady_clock::now();
  std::chrono::nanoseconds used = now - std::exchange(account.since, now);
  if (used > longest_unbroken_stretch(account.activity)) used = std::max(thread_processor_time() - account.charged, {});
  account.charged += used;
  activity_ns[std::to_underlying(account.activity)].fetch_add(used.count(), std::memory_order_relaxed);
  return std::exchange(account.activity, next);
}

std::string counter_of_activity(std::size_t activity) { return fmt::format("cpu_{}_us", kActivityNames.at(activity)); }

struct ThreadTimes {
  std::uint64_t running_ns = 0, waiting_ns = 0;
};

// `task` is a thread's directory in /proc.
std::optional<ThreadTimes> times_of(const std::filesystem::path& task) {
  ThreadTimes times;
  if (!(std::ifstream(task / "schedstat") >> times.running_ns >> times.waiting_ns)) return std::nullopt;
  return times;
}

// Returns 0 in a process that has no such thread.
std::uint64_t time_of_zmq_thread_ns() {
  static std::filesystem::path known;
  if (const auto times = known.empty() ? std::nullopt : times_of(known)) return times->running_ns;
  std::error_code none;
  for (const std::filesystem::directory_entry& task : std::filesystem::directory_iterator("/proc/self/task", none)) {
    if (std::string name; std::ifstream(task.path() / "comm") >> name && name.starts_with("ZMQbg/IO"))
      return times_of(known = task).value_or(ThreadTimes{}).running_ns;
  }
  return 0;
}

}  // namespace

ActivityTotals ActivityTotals::in(const StatusReport& report) {
  ActivityTotals totals;
  for (std::size_t i = 0; i < totals.us.size(); ++i)
    totals.us[i] = figure_of(report.debug_counters, counter_of_activity(i));
  totals.loop_running_us = figure_of(report.debug_counters, std::string("loop_running_us"));
  totals.loop_waiting_us = figure_of(report.debug_counters, std::string("loop_waiting_us"));
  return totals;
}

void ActivityTotals::add_to(StatusReport& report) const {
  for (std::size_t i = 0; i < us.size(); ++i) report.debug_counters[counter_of_activity(i)] = us[i];
  report.debug_counters.insert({{"loop_running_us", loop_running_us}, {"loop_waiting_us", loop_waiting_us}});
}

void start_processor_meter() { ActivityScope::meter = switch_activity; }

// Threads that never open a scope charge nothing, so `other` is what the other activities leave of the total.
ActivityTotals read_processor_meter() {
  switch_activity(thread_account.activity);
  ActivityTotals totals;
  std::uint64_t left_us = processor_time_us();
  for (std::size_t i = 0; i < totals.us.size(); ++i) {
    if (static_cast<Activity>(i) == Activity::other) continue;
    totals.us[i] = static_cast<std::uint64_t>(activity_ns[i].load(std::memory_order_relaxed) / 1000);
    if (static_cast<Activity>(i) == Activity::messages) totals.us[i] += time_of_zmq_thread_ns() / 1000;
    left_us -= std::min(left_us, totals.us[i]);
  }
  totals.us[std::to_underlying(Activity::other)] = left_us;

  const ThreadTimes loop = times_of("/proc/thread-self").value_or(ThreadTimes{});
  totals.loop_running_us = loop.running_ns / 1000;
  totals.loop_waiting_us = loop.waiting_ns / 1000;
  return totals;
}

}  // namespace breakwater
