// The virtual time of a simulated cluster.
#pragma once

#include <functional>
#include <queue>

#include "lab/adversary/replica_faults.hpp"

namespace breakwater::sim {

inline constexpr std::uint64_t kTickMs = 10;
inline constexpr std::uint64_t kEpochUs = 1'700'000'000'000'000;  // what the wall clocks read at time zero

// Runs events in the order of their times. Events with equal times run in the order in which they were scheduled.
class Scheduler {
 public:
  using Action = std::function<void()>;

  std::uint64_t now_ms() const { return now_ms_; }
  void at(std::uint64_t ms, Action act) { events_.push({ms, next_order_++, std::move(act)}); }
  void after(std::uint64_t ms, Action act) { at(now_ms_ + ms, std::move(act)); }
  void carry_out(const adversary::Delivery& delivery, const Action& deliver_copy) {
    for (std::uint32_t copy = 0; copy < delivery.copies; ++copy) {
      if (delivery.delay_ms == 0) deliver_copy();
      else after(delivery.delay_ms, deliver_copy);
    }
  }
  // Calls `end_round` after the last event of each millisecond.
  void run_for(std::uint64_t ms, const Action& end_round) {
    const std::uint64_t end = now_ms_ + ms;
    while (!events_.empty() && events_.top().at_ms <= end) {
      const Event event = events_.top();
      events_.pop();
      now_ms_ = event.at_ms;
      event.act();
      if (events_.empty() || events_.top().at_ms > now_ms_) end_round();
    }
    now_ms_ = end;
  }

 private:
  struct Event {
    std::uint64_t at_ms, order;
    Action act;
    bool operator>(const Event& other) const { return std::pair(at_ms, order) > std::pair(other.at_ms, other.order); }
  };

  std::priority_queue<Event, std::vector<Event>, std::greater<>> events_;
  std::uint64_t next_order_ = 0, now_ms_ = 0;
};

}  // namespace breakwater::sim
