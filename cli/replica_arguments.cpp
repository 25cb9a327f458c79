#include "cli/replica_arguments.hpp"

#include <fmt/format.h>

#include "admin/health/group_status.hpp"
#include "core/text/whole_number.hpp"
#include "sdk/config/suggested_commands.hpp"
#include "sdk/config/user_error.hpp"

namespace breakwater::cli {

namespace {

std::optional<ReplicaId> parse_replica_id(const std::string& word) {
  const std::optional<std::uint64_t> number = whole_number(word);
  if (!number || *number > UINT32_MAX) return std::nullopt;
  return ReplicaId(static_cast<std::uint32_t>(*number));
}

// Returns the leader of the latest view. A leader that is cut off may still claim to lead an older view.
std::optional<ReplicaId> present_leader(const GroupStatus& group, const Quorums& quorums) {
  std::optional<ReplicaId> leader;
  ViewNumber latest = group.reached(quorums, &StatusReport::view);
  for (const auto& [id, report] : group.reports) {
    if (!is_leading(report.role) || report.view < latest) continue;
    leader = id;
    latest = report.view;
  }
  return leader;
}

}  // namespace

ByzantineWords split_byzantine(const std::string& text) {
  const std::size_t end = text.find_first_of("=:");
  if (end == std::string::npos || end == 0 || text[end] == ':') return {"", text};
  return {text.substr(0, end), text.substr(end + 1)};
}

ByzantineReplica parse_byzantine(const std::string& text) {
  const ByzantineWords words = split_byzantine(text);
  const std::optional<ReplicaId> id = parse_replica_id(words.replica);
  if (!id || words.strategy.empty())
    throw UserError(fmt::format("--byzantine '{}': write it as {}, such as 0=equivocate", text, kByzantineForm));
  return {*id, words.strategy};
}

std::optional<ReplicaId> find_replica(const ClusterDir& cluster, const std::string& word,
                                      std::chrono::milliseconds timeout) {
  constexpr std::chrono::seconds kGrace{3};  // for the last replicas, once a quorum has answered
  if (word != "primary" && word != "leader") return parse_replica_id(word);
  if (const auto leader = present_leader(ask_group(cluster, timeout, false, kGrace), cluster.quorums())) return leader;
  throw UserError(fmt::format("no replica is the {} now; try again, or name an id from: {}", word,
                              command_for(cluster.dir, "status")));
}

}  // namespace breakwater::cli
