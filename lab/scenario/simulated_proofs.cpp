#include "lab/scenario/simulated_proofs.hpp"

#include "crypto/receipt.hpp"
#include "lab/adversary/client_names.hpp"
#include "sdk/config/cluster_config.hpp"

namespace breakwater::scenario {

Bytes simulated_receipt(const sim::Group& group, const sim::Submission& submission) {
  const Request& request = *submission.request;
  std::map<Digest, std::vector<Certificate::Entry>> signers;  // by the root that they signed
  for (const auto& [replica, reply] : submission.replies) {
    if (!reply.signed_reply || reply.sequence != submission.sequence || reply.results != submission.results) continue;
    std::vector<Certificate::Entry>& entries = signers[reply.root];
    entries.push_back({replica, reply.signature});
    if (entries.size() < group.quorums().weak) continue;

    const Statement statement = without_signer(reply_statement(group.id(), {}, reply.sequence, reply.root));
    const MerklePath path{reply.path_index, reply.path_leaves, reply.path};
    return encode(
        Receipt{request.client, request.number, request.body, reply.results.list(), path, {statement, entries}});
  }
  return {};
}

std::string simulated_cluster_file(const sim::Group& group) {
  ClusterConfig config;
  static_cast<Configuration&>(config) = group.history().entries().front().configuration;
  config.cluster = group.id();
  config.fault_injection = true;  // allows a group that is smaller than a real one
  for (auto& [id, member] : config.replicas) member.key = group.crypto().public_key_of({SignerRole::replica, id.value});

  // Simulated clients have no channel keys, but the file needs some.
  for (const auto& [id, client] : group.roster().clients()) {
    const PublicKeys unused = sim::keys_of_host(group.id(), Quorums::kIdLimit, id.value).public_keys();
    config.clients[id] = {group.crypto().public_key_of({SignerRole::client, id.value}), client.role,
                          adversary::name_of_client(id), unused.transport_key};
  }
  return breakwater::to_toml(config);
}

}  // namespace breakwater::scenario
