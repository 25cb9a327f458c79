#include "harbor/timeouts.hpp"

#include <algorithm>

#include "harbor/console.hpp"

namespace breakwater {

namespace {

// An election or a view change is several writes and messages in a row.
constexpr std::uint64_t kStepsInATimeout = 3;

// The largest value that a weak quorum reaches, so no liar can block a change with it.
std::uint64_t reached_by_weak(std::vector<std::uint64_t> values, std::uint32_t weak) {
  std::ranges::sort(values, std::greater{});
  return values.size() < weak ? 0 : values[weak - 1];
}

}  // namespace

void expect_timeouts_to_fit(const Configuration& present, const Configuration& next, const GroupStatus& status) {
  const std::uint32_t weak = present.quorums().weak;
  std::vector<std::uint64_t> steps_ms, skews_ms;
  for (const auto& [id, report] : status.reports) {
    std::vector<std::uint64_t> trips_us, apart_ms;
    for (const auto& [peer, member] : present.replicas)
      trips_us.push_back(counter(report, "round_trip_us_to_" + std::to_string(peer.value)));
    steps_ms.push_back(counter(report, "store_sync_lately_us") / 1000 + reached_by_weak(trips_us, weak) / 1000);
    if (!status.clocks_ahead.contains(id)) continue;
    for (const auto& [peer, ahead] : status.clocks_ahead)
      apart_ms.push_back(std::chrono::abs(ahead - status.clocks_ahead.at(id)).count());
    skews_ms.push_back(reached_by_weak(apart_ms, weak));
  }
  const std::uint64_t step_ms = reached_by_weak(steps_ms, weak), skew_ms = reached_by_weak(skews_ms, weak);
  for (const Setting& setting : all_settings()) {
    const bool is_skew = setting.name == "max_clock_skew_ms";
    if (!is_skew && setting.name != "election_timeout_ms" && setting.name != "view_change_timeout_cap_ms") continue;
    const std::uint64_t value = setting.get(next.protocol),
                        least = kStepsInATimeout * step_ms + (is_skew ? skew_ms : 0);
    const bool is_known_to_work = setting.is_for(present.engine) && value >= setting.get(present.protocol);
    if (!setting.is_for(next.engine) || is_known_to_work || value >= least) continue;
    throw refused(std::string(setting.name) + " = " + std::to_string(value) +
                  " could stop the group: a write and a round trip take " + std::to_string(step_ms) + " ms here" +
                  (is_skew ? ", and clocks differ by " + std::to_string(skew_ms) + " ms" : "") + "; give at least " +
                  std::to_string(least) + ". Nothing was changed");
  }
}

}  // namespace breakwater
