// The true id, signatures and configurations of a simulated group, whatever its hosts and clients believe.
#pragma once

#include "lab/lab_descriptor.hpp"
#include "lab/sim/cluster/rosters.hpp"
#include "lab/sim/crypto/fake_crypto.hpp"
#include "replica/reconfig/chain.hpp"
#include "sdk/config/cluster_config.hpp"
#include "store/store.hpp"

namespace breakwater::sim {

// The engine of one configuration.
struct GroupEngine {
  Digest name;  // of the configuration
  Configuration configuration;
  const EngineDescriptor& descriptor;
  const LabDescriptor& lab;
  Quorums quorums;                              // for clients and oracles; never weakened
  std::shared_ptr<const ProofChecker> checker;  // null if the engine signs nothing

  // Reads a record of the archive, or says why it is unsound.
  std::expected<StoredSlot, std::string> read_decided(ByteView record) const;
};

class Group {
 public:
  explicit Group(const ClusterOptions& options);

  const Digest& id() const { return id_; }
  const FakeCrypto& crypto() const { return crypto_; }
  // Like crypto(), but it accepts any signature of a Byzantine client.
  const SignatureScheme& colluders_scheme() const { return colluders_scheme_; }
  // The cluster.toml with which every host begins, and what a host's store records of it.
  const ClusterConfig& cluster() const { return cluster_; }
  StoreIdentity identity_of(ReplicaId id) const { return {id_, id, settings_}; }
  // The longest chain of configurations that a correct replica has had.
  const Chain& history() const { return history_; }
  void extend_history(const Chain& chain) { (void)history_.follow(chain.reconfigurations()); }  // oracles report forks
  // Returns the engine of a configuration, made at first use. From then on, that configuration's signatures are valid.
  const GroupEngine& engine_of(const ChainEntry& chain_entry);
  // Returns the engine of the configuration with this name, or that of the first configuration if there is none.
  const GroupEngine& engine_named(const Digest& name) const;

  // These describe the first configuration.
  const GroupEngine& engine() const { return engine_; }
  const Quorums& quorums() const { return engine_.quorums; }
  ExecutionSettings execution_settings() const {
    return {options_.checkpoint_interval, options_.service, kLatestProtocolVersion};
  }
  const Roster& roster() const { return roster_; }

 private:
  struct ColludersScheme final : SignatureScheme {
    explicit ColludersScheme(const FakeCrypto& given) : crypto(given) {}
    Signature sign(const SigningKey& key, const Statement& s) const override { return crypto.sign(key, s); }
    bool verify(const PublicKey& key, const SignedStatement& s) const override;
    std::size_t cache_entries() const override { return crypto.cache_entries(); }
    const FakeCrypto& crypto;
  };

  const ClusterOptions& options_;
  Digest id_;
  FakeCrypto crypto_;
  const ColludersScheme colluders_scheme_{crypto_};
  const ClusterConfig cluster_;
  const SharedSettings settings_;
  const Roster roster_ = cluster_.roster();
  Chain history_ = cluster_.chain();
  std::map<Digest, GroupEngine> engines_;  // by the name of the configuration
  const GroupEngine& engine_;
};

}  // namespace breakwater::sim
