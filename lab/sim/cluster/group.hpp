// The true id, signatures and configurations of a simulated group, whatever its hosts and clients believe.
#pragma once

#include "lab/lab_descriptor.hpp"
#include "lab/sim/cluster/rosters.hpp"
#include "lab/sim/crypto/fake_crypto.hpp"
#include "replica/reconfig/chain.hpp"

namespace breakwater::sim {

// The engine of one configuration.
struct GroupEngine {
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
  // The longest chain of configurations that a correct replica has had.
  const Chain& history() const { return history_; }
  void extend_history(const Chain& chain) { (void)history_.follow(chain.reconfigurations()); }  // oracles report forks
  // Returns the engine of a configuration, made at first use. From then on, that configuration's signatures are valid.
  const GroupEngine& engine_of(const ChainEntry& chain_entry);
  // Returns the engine of the configuration with this name, or that of the first configuration if there is none.
  const GroupEngine& engine_named(const Digest& name) const;
  // `signer` must outlive the result.
  std::unique_ptr<EngineFactory> make_factory(const ChainEntry& chain_entry, ReplicaId self, Signer& signer) const;

  // These describe the first configuration.
  const GroupEngine& engine() const { return engine_; }
  const Quorums& quorums() const { return engine_.quorums; }
  ExecutionSettings execution_settings() const {
    return {options_.checkpoint_interval, options_.service, kLatestProtocolVersion};
  }
  const Roster& roster() const { return roster_; }
  Roster fresh_roster() const;  // equal to roster(), but it does not share the keys that it learns

 private:
  const ClusterOptions& options_;
  Digest id_;
  FakeCrypto crypto_;
  Roster roster_;
  Chain history_;
  std::map<Digest, GroupEngine> engines_;  // by the name of the configuration
  const GroupEngine& engine_;
};

}  // namespace breakwater::sim
