#include "admin/reconfig/discovery.hpp"

#include <tuple>

#include <fmt/format.h>

#include "admin/health/group_status.hpp"
#include "replica/reconfig/discovery/discovery.hpp"
#include "sdk/config/key_files.hpp"

namespace breakwater {

bool answers_anonymous_query(const ClusterDir& cluster, std::chrono::milliseconds timeout) {
  Chain chain = cluster.config.chain();
  Discovery discovery(chain, Discovery::Asks::anybody, cluster.config.limits);
  std::set<ReplicaId> voting;
  for (const auto deadline = Discovery::Clock::now() + timeout; Discovery::Clock::now() < deadline;) {
    discovery.poll(Discovery::Clock::now(), std::chrono::milliseconds(20),
                   [&](ReplicaId from, const ChainResponse& answer) {
                     std::ignore = chain.follow(answer.reconfigurations);  // an invalid reconfiguration is ignored
                     if (answer.votes_in != 0) voting.insert(from);
                   });
    if (chain.latest().configuration.number != cluster.config.number) {
      std::ignore = update_cluster_config(cluster.cluster_file(), chain);  // the next attempt asks the later members
      return true;
    }
    if (voting.size() >= cluster.quorums().quorum) return true;
  }
  return false;
}

std::optional<std::string> explain_no_answer(OperatorSession& session) {
  constexpr std::chrono::seconds kTimeout{2};
  const ClusterDir& cluster = session.cluster();
  if (is_stopped(cluster) || !answers_anonymous_query(cluster, kTimeout) || !session.ask({}, kTimeout).empty())
    return std::nullopt;
  const std::string& name = session.name();
  const std::string fact = "the group runs, but does not answer " + name;
  const bool is_operator = cluster.config.client_named(name)->second.role == ClientRole::operator_role;
  if (is_operator && !KeyFiles(cluster.client_dir(name)).spares().empty()) {
    return fmt::format("{}; if its new keys were approved, finish the rotation: {}", fact,
                       command_for(cluster.dir, fmt::format("client rotate {} --as {}", name, name)));
  }
  return fact + ", which may have been revoked or given new keys; take the latest cluster.toml from an operator";
}

}  // namespace breakwater
