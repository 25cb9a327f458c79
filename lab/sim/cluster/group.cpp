#include "lab/sim/cluster/group.hpp"

namespace breakwater::sim {

namespace {
Chain make_genesis_chain(const ClusterOptions& options, const Digest& group) {
  Configuration first = first_configuration(options);
  for (auto& [id, member] : first.replicas) member = member_at(id, keys_of_host(group, id.value, 0).public_keys());
  return {group, std::move(first)};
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
      roster_(fresh_roster()),
      history_(make_genesis_chain(options, id_)),
      engine_(engine_of(history_.latest())) {}

// The roster holds no keys, because the simulated crypto identifies signers by name.
Roster Group::fresh_roster() const {
  Roster roster(id_);
  for (std::uint32_t id = 0; id < options_.replicas; ++id) roster.add_replica(ReplicaId(id), {});
  const ClientId last(options_.may_change ? kSecondOperator : kDesks + kByzantineClients);
  for (ClientId id(0); id <= last; id = id.next()) roster.add_client(id, {{}, role_of(id), client_name(id)});
  return roster;
}

const GroupEngine& Group::engine_of(const ChainEntry& chain_entry) {
  if (const auto known = engines_.find(chain_entry.name); known != engines_.end()) return known->second;
  crypto_.admit(chain_entry.name);
  const Configuration& configuration = chain_entry.configuration;
  GroupEngine engine{configuration.descriptor(), lab_of(configuration.engine), configuration.quorums(), nullptr};
  if (engine.lab.make_checker != nullptr) engine.checker = engine.lab.make_checker(options_, crypto_, id_, chain_entry);
  else if (engine.descriptor.signs) engine.checker = engine.descriptor.proofs.make_checker(crypto_, id_, chain_entry);
  return engines_.emplace(chain_entry.name, std::move(engine)).first->second;
}

std::unique_ptr<EngineFactory> Group::make_factory(const ChainEntry& chain_entry, ReplicaId self,
                                                   Signer& signer) const {
  const EngineContext context{id_, chain_entry, self, signer, options_.seed * Quorums::kIdLimit + self.value};
  const auto make = lab_of(chain_entry.configuration.engine).make_factory;
  return make != nullptr ? make(options_, context) : chain_entry.configuration.descriptor().make_factory(context);
}

const GroupEngine& Group::engine_named(const Digest& name) const {
  const auto known = engines_.find(name);
  return known == engines_.end() ? engine_ : known->second;
}

}  // namespace breakwater::sim
