// The virtual time of a simulated cluster.
#pragma once

#include <algorithm>
#include <cstdint>
#include <functional>
#include <map>

namespace breakwater::sim {

inline constexpr std::uint64_t kTickMs = 10;
inline constexpr std::uint64_t kEpochUs = 1'700'000'000'000'000;  // what the wall clocks read at time zero

// Runs events in the order of their times. Events with equal times run in the order in which they were scheduled.
class Scheduler {
 public:
  using Action = std::function<void()>;

  std::uint64_t now_ms() const { return now_ms_; }
  void at(std::uint64_t ms, Action act) { events_[std::max(ms, now_ms_)].push_back(std::move(act)); }
  void after(std::uint64_t ms, Action act) { at(now_ms_ + ms, std::move(act)); }

  void run_for(std::uint64_t ms) {
    const std::uint64_t end = now_ms_ + ms;
    while (!events_.empty() && events_.begin()->first <= end) {
      const auto due = events_.extract(events_.begin());
      now_ms_ = due.key();
      for (const Action& act : due.mapped()) act();
    }
    now_ms_ = end;
  }

 private:
  std::map<std::uint64_t, std::vector<Action>> events_;  // by their time
  std::uint64_t now_ms_ = 0;
};

}  // namespace breakwater::sim
