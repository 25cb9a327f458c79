// What `status --watch` remembers between its polls: the rate of commands, and what has changed.
#pragma once

#include <deque>
#include <ostream>

#include "app/admin/health/group_status.hpp"

namespace breakwater::cli {

// It keeps about a minute of rates, and the latest few changes. One thread.
class StatusHistory {
 public:
  using Clock = std::chrono::steady_clock;

  // `time_of_day` begins the lines about what has changed.
  void add(const ClusterDir& cluster, GroupStatus group, Clock::time_point now, const std::string& time_of_day);
  void print(std::ostream& out) const;

 private:
  std::uint64_t commands_since(const GroupStatus& group, const Quorums& quorums) const;

  std::optional<GroupStatus> last_;
  std::uint32_t configuration_ = 0;
  Clock::time_point last_at_;
  std::deque<double> rates_;
  std::deque<std::string> changes_;
};

}  // namespace breakwater::cli
