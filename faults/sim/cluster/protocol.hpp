// The parts of a simulated world that depend on the engine. All other parts are shared.
#pragma once

#include <functional>
#include <memory>
#include <tuple>

#include "crypto/authenticator.hpp"
#include "faults/adversary/replica_faults.hpp"
#include "faults/sim/cluster/observer.hpp"
#include "faults/sim/cluster/options.hpp"
#include "faults/sim/crypto/fake_crypto.hpp"
#include "replica/application.hpp"

namespace breakwater::sim {

// What a vote is for: kind, view or term, sequence, digest.
using VoteKey = std::tuple<std::uint8_t, std::uint64_t, std::uint64_t, Digest>;

// Each configuration of a world has one Protocol. The objects that it was built from must outlive it.
class Protocol {
 public:
  virtual ~Protocol() = default;

  virtual const Quorums& quorums() const = 0;
  // `checker` must outlive the result.
  virtual std::unique_ptr<GateAuthenticator> authenticator(ReplicaId self, const SignatureChecker& checker) const = 0;
  // True when answers to clients are signed, and so bind the replica that gave them.
  virtual bool signs_replies() const = 0;
  virtual std::unique_ptr<EngineFactory> factory(ReplicaId self, Signer& signer) const = 0;
  virtual std::unique_ptr<Engine> decorate(std::unique_ptr<Engine> correct, adversary::ReplicaFaults& faults,
                                           ReplicaId self, Signer& signer) const = 0;
  // Adds what a message says to a hash, part by part.
  virtual void add_to_hash(const Message& message, const std::function<void(std::uint64_t)>& add) const = 0;
  // For the scheduler that delays quorums: what the message votes for, if it is a vote.
  virtual std::optional<VoteKey> vote(const Message& message) const = 0;
  // The digest that an archive record decides, or why it is unsound.
  virtual std::expected<std::pair<SequenceNumber, Digest>, std::string> read_decided(ByteView record) const = 0;
  // The caller guarantees that the engine is PBFT.
  virtual const pbft::Config& pbft_config(ReplicaId id) const;
};

// The configuration gives the members, the checkpoint interval and the window. The options give the other settings.
std::unique_ptr<Protocol> make_pbft_protocol(const ClusterOptions& options, const Digest& group,
                                             const ChainEntry& chain_entry, const FakeCrypto& crypto);
std::unique_ptr<Protocol> make_raft_protocol(const ClusterOptions& options, const ChainEntry& chain_entry);
std::unique_ptr<Protocol> make_protocol(const ClusterOptions& options, const Digest& group,
                                        const ChainEntry& chain_entry, const FakeCrypto& crypto);

}  // namespace breakwater::sim
