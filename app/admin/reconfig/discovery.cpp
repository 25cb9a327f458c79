#include "app/admin/reconfig/discovery.hpp"

#include "app/admin/health/group_status.hpp"
#include "net/discovery.hpp"
#include "sdk/config/key_files.hpp"

namespace breakwater {

bool answers_a_guest(const Harbor& harbor, std::chrono::milliseconds patience) {
  Chain chain = harbor.config.chain();
  Inquiry inquiry(chain, Inquiry::Asks::anybody, harbor.config.limits);
  std::set<ReplicaId> voting;
  for (const auto deadline = Inquiry::Clock::now() + patience; Inquiry::Clock::now() < deadline;) {
    inquiry.poll(Inquiry::Clock::now(), std::chrono::milliseconds(20), [&](ReplicaId from, const ChainAnswer& answer) {
      std::ignore = chain.follow(answer.borders);  // a false border changes nothing
      if (answer.votes_in != 0) voting.insert(from);
    });
    if (chain.latest().configuration.number != harbor.config.number) {
      std::ignore = update_cluster_config(harbor.cluster_file(), chain);  // the next attempt asks the later members
      return true;
    }
    if (voting.size() >= harbor.quorums().quorum) return true;
  }
  return false;
}

std::optional<std::string> why_unheard(Console& console) {
  constexpr std::chrono::seconds kPatience{2};
  const Harbor& harbor = console.harbor();
  if (is_stopped(harbor) || !answers_a_guest(harbor, kPatience) || !console.ask({}, kPatience).empty())
    return std::nullopt;
  const std::string& name = console.name();
  const std::string fact = "the group runs, but does not answer " + name;
  const bool is_operator = harbor.config.client_named(name)->second.role == ClientRole::operator_role;
  if (is_operator && !KeyFiles(harbor.client_dir(name)).spares().empty()) {
    return fact + "; if its new keys were approved, finish that: " +
           command_for(harbor.dir, "client rotate " + name + " --as " + name);
  }
  return fact + ", which may have been revoked or given new keys; take the latest cluster.toml from an operator";
}

}  // namespace breakwater
