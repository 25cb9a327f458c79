#include "admin/health/examination.hpp"

#include <fmt/format.h>

namespace breakwater::doctor {

Examination::Examination(const HealthCheck& facts)
    : health_check(facts),
      cluster(facts.cluster),
      group(facts.group),
      quorums(cluster.quorums()),
      disputes(group, cluster.config),
      is_forked(group.conflict || disputes.show_fork()) {}

void Examination::find(std::string cause, std::optional<ReplicaId> id, std::string what, std::string fix) {
  findings.push_back({std::move(cause), id, std::move(what), std::move(fix)});
}

bool Examination::has_finding(ReplicaId id) const {
  return std::ranges::any_of(findings, [&](const Finding& finding) { return finding.replica == id; });
}

bool Examination::misses(const StatusReport& report, ReplicaId id) const {
  return breakwater::misses(cluster.config.descriptor(), report, id);
}

bool Examination::is_missed(ReplicaId id) const {
  if (group.can_decide && group.voting().contains(id)) return false;
  return count([&](const StatusReport& report) { return misses(report, id); }) >= quorums.weak;
}

bool Examination::has_other_settings(ReplicaId id) const {
  return count([&](const StatusReport& report) { return report.with_other_settings.contains(id); }) >= quorums.weak;
}

std::uint64_t Examination::agreed_time_ahead_ms() const {
  GroupStatus in_sync = group;
  std::erase_if(in_sync.reports, [&](const auto& report) { return group.skewed_clocks.contains(report.first); });
  return in_sync.reached(quorums, &StatusReport::agreed_time_ahead_ms);
}

// A lying primary may propose a time that is the allowed skew ahead of a clock that is itself that much ahead.
bool Examination::is_time_ahead() const {
  return agreed_time_ahead_ms() > 2 * std::uint64_t{cluster.config.protocol.max_clock_skew_ms};
}

std::string named(ReplicaId id) { return fmt::format("replica {}", id.value); }

std::string quoted_claim(std::string text) {
  std::ranges::replace_if(text, [](char c) { return c == ':' || c == ';'; }, ',');
  std::erase_if(text, [](unsigned char c) {
    return std::isalnum(c) == 0 && !std::string_view(" ,.%-").contains(static_cast<char>(c));
  });
  return fmt::format("'{}'", text);
}

}  // namespace breakwater::doctor
