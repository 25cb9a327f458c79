#include "lab/sim/cluster/group.hpp"
#include "node/host/shared_settings.hpp"

namespace breakwater::sim {

namespace {
// The clients have no signing keys, because the simulated crypto identifies signers by name.
ClusterConfig make_cluster(const ClusterOptions& options, const Digest& group) {
  ClusterConfig cluster;
  static_cast<Configuration&>(cluster) = first_configuration(options);
  cluster.cluster = group;
  for (auto& [id, member] : cluster.replicas) member = member_at(id, keys_of_host(group, id.value, 0).public_keys());

  for (ClientId id(0); id.value <= kLastFlooder; id = id.next())
    cluster.clients[id] = {{}, role_of(id), client_name(id), first_keys_of(id).channel().public_key};
  return cluster;
}

}  // namespace

std::expected<StoredSlot, std::string> GroupEngine::read_decided(ByteView record) const {
  std::optional<StoredSlot> slot = descriptor.proofs.decode_slot(record);
  if (!slot) return std::unexpected("does not decode");
  if (checker != nullptr && !checker->certifies(*slot)) return std::unexpected("unsound certificate");
  return std::move(*slot);
}

Group::Group(const ClusterOptions& options)
    : options_(options),
      id_(hash("simulated cluster", as_bytes(std::to_string(options.seed)))),
      crypto_(id_, options.real_crypto),
      cluster_(make_cluster(options, id_)),
      settings_(store_identity(cluster_, {}).settings),
      engine_(engine_of(history_.latest())) {}

bool Group::ColludersScheme::verify(const PublicKey& key, const SignedStatement& s) const {
  const Signatory& signer = s.statement.signer;
  return crypto.verify(key, s) || (signer.role == SignerRole::client && is_byzantine_client(ClientId(signer.id)));
}

const GroupEngine& Group::engine_of(const ChainEntry& chain_entry) {
  if (const auto known = engines_.find(chain_entry.name); known != engines_.end()) return known->second;
  crypto_.admit(chain_entry.name);
  const Configuration& configuration = chain_entry.configuration;
  GroupEngine engine{chain_entry.name,        configuration, configuration.descriptor(), lab_of(configuration.engine),
                     configuration.quorums(), nullptr};
  if (engine.lab.make_checker != nullptr) engine.checker = engine.lab.make_checker(options_, crypto_, id_, chain_entry);
  else if (engine.descriptor.signs) engine.checker = engine.descriptor.proofs.make_checker(crypto_, id_, chain_entry);
  return engines_.emplace(chain_entry.name, std::move(engine)).first->second;
}

const GroupEngine& Group::engine_named(const Digest& name) const {
  const auto known = engines_.find(name);
  return known == engines_.end() ? engine_ : known->second;
}

}  // namespace breakwater::sim
