// What the checks behind diagnose() share: the facts, the findings so far, and questions that several checks ask.
#pragma once

#include <algorithm>

#include "admin/health/disputes.hpp"
#include "admin/health/health_check.hpp"

namespace breakwater::doctor {

// It must not outlive the HealthCheck.
struct Examination {
  explicit Examination(const HealthCheck& facts);

  void find(std::string cause, std::optional<ReplicaId> id, std::string what, std::string fix);
  bool has_finding(ReplicaId id) const;

  // How many reports `says` holds for.
  std::size_t count(const auto& says) const {
    return std::ranges::count_if(group.reports, [&](const auto& report) { return says(report.second); });
  }
  bool misses(const StatusReport& report, ReplicaId id) const;
  // These two believe only a weak quorum.
  bool is_missed(ReplicaId id) const;
  bool has_other_settings(ReplicaId id) const;

  std::uint64_t agreed_time_ahead_ms() const;
  bool is_time_ahead() const;

  const HealthCheck& health_check;
  const ClusterDir& cluster;
  const GroupStatus& group;
  const Quorums quorums;
  const Disputes disputes;
  const bool is_forked;
  std::vector<Finding> findings;
  std::map<ReplicaId, std::string> distrusted;  // see Diagnosis
  std::set<ReplicaId> byzantine;
};

std::string named(ReplicaId id);
// Quotes text from a replica, without punctuation that could make it look like doctor's own advice or a shell command.
std::string quoted_claim(std::string text);

}  // namespace breakwater::doctor
