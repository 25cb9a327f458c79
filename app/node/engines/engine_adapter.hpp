// What a replica process does differently for each engine. Everything else in app/node/ knows the contract only.
#pragma once

#include <memory>

#include "crypto/authenticator.hpp"
#include "crypto/keys.hpp"
#include "faults/adversary/replica_faults.hpp"
#include "sdk/config/cluster_config.hpp"

namespace breakwater {

// One engine's parts for one replica. One thread.
class EngineAdapter {
 public:
  virtual ~EngineAdapter() = default;

  virtual EngineFactory& factory() = 0;
  virtual const GateAuthenticator& authenticator() const = 0;
  // Returns the signer for replies to clients, or null if replies are not signed.
  virtual Signer* reply_signer() = 0;

  // Returns the check of an archived slot's certificate, for learners. Empty if the engine's slots have none.
  virtual std::function<bool(ByteView record)> slot_checker() const = 0;

  // Frames between replicas. The caller guarantees that `message` is one of this engine's, of state transfer, or about
  // the chain. `from` is the channel's sender.
  Bytes encode(const Message& message) const;
  std::expected<MessagePtr, RejectReason> decode(ByteView frame, ReplicaId from = {}) const;

  // Fault injection: wraps the engine so that it lies as `faults` says. `faults` must outlive the result.
  virtual std::unique_ptr<Engine> corrupt(std::unique_ptr<Engine> correct, adversary::ReplicaFaults& faults) = 0;
  // Fault injection, before the engine is made: the engine votes at once, and does not wait for its peers to show that
  // its store is not an old copy.
  virtual void trust_store() = 0;

  struct SignatureCounts {
    std::uint64_t made = 0, verified = 0;
  };
  virtual SignatureCounts signatures() const = 0;

 private:
  virtual Bytes encode_own(const Message& message) const = 0;
  virtual std::expected<MessagePtr, RejectReason> decode_own(ByteView frame) const = 0;
};

// Makes the adapter for the engine that `configuration` names. `cluster` and `roster` must outlive the adapter.
std::unique_ptr<EngineAdapter> make_engine_adapter(const ClusterConfig& cluster, const ChainEntry& chain_entry,
                                                   ReplicaId self, const Seed& seed, const Roster& roster);

// Parses a strategy that the configuration's engine supports, for that configuration's ticks. The error is one line.
std::expected<adversary::Strategy, std::string> parse_strategy(const Configuration& configuration,
                                                               const std::string& text);

}  // namespace breakwater
