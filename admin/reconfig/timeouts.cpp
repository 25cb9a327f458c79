// Checks the timeouts of a planned configuration against the disk and network latencies that the replicas measure.
#include "admin/reconfig/group_change.hpp"

#include <fmt/format.h>

#include <algorithm>

#include "admin/reconfig/operator_session.hpp"

namespace breakwater {

namespace {

// A timeout must allow this many steps (one write and one round trip), because a view change takes several.
constexpr std::uint64_t kStepsInATimeout = 3;

// Returns the largest value in the fastest quorum, so that one Byzantine replica's huge value cannot block a change.
std::uint64_t quorum_value(std::vector<std::uint64_t> values, std::size_t quorum) {
  std::ranges::sort(values);
  return values.empty() ? 0 : values[std::min(quorum, values.size()) - 1];
}

}  // namespace

void expect_timeouts_to_fit(const Configuration& present, const Configuration& next, const GroupStatus& status) {
  const std::uint32_t quorum = next.quorums().quorum;
  std::set<ReplicaId> staying = status.voting();
  std::erase_if(staying, [&](ReplicaId id) { return next.member(id) == nullptr || !status.clocks_ahead.contains(id); });
  std::vector<std::uint64_t> steps_ms, skews_ms;
  for (const ReplicaId id : staying) {
    const StatusReport& report = status.reports.at(id);
    std::vector<std::uint64_t> trips_us, apart_ms;
    for (const ReplicaId peer : staying) {
      trips_us.push_back(figure_of(report.round_trips_us, peer));
      apart_ms.push_back(std::chrono::abs(status.clocks_ahead.at(peer) - status.clocks_ahead.at(id)).count());
    }
    // TCP's round trip ends at the nearest proxy, so also use the replica's own end-to-end measurement.
    const std::uint64_t trip_us = std::max(quorum_value(trips_us, quorum), report.quorum_round_trip_us);
    steps_ms.push_back(report.syncs.recent_us / 1000 + trip_us / 1000);
    skews_ms.push_back(quorum_value(apart_ms, quorum));
  }
  const std::uint64_t step_ms = quorum_value(steps_ms, quorum), skew_ms = quorum_value(skews_ms, quorum);
  for (const Setting& setting : all_settings()) {
    const bool is_skew = setting.name == "max_clock_skew_ms";
    if (!is_skew && setting.name != "election_timeout_ms" && setting.name != "view_change_timeout_cap_ms") continue;
    const std::uint64_t value = setting.get(next.protocol),
                        minimum = kStepsInATimeout * step_ms + (is_skew ? skew_ms : 0);
    const bool is_known_to_work = present.descriptor().has(setting) && value >= setting.get(present.protocol);
    if (!next.descriptor().has(setting) || is_known_to_work || value >= minimum) continue;
    throw refused(fmt::format(
        "{} = {} could stop the group: a write and a round trip take {} ms here{}; give at least {}. Nothing was "
        "changed",
        setting.name, value, step_ms, is_skew ? fmt::format(", and clocks differ by {} ms", skew_ms) : "", minimum));
  }
}

}  // namespace breakwater
