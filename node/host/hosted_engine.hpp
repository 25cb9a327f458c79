// What a node builds around its engine for one configuration: signer, authenticator and codec.
#pragma once

#include "crypto/unsigned.hpp"
#include "node/environment.hpp"
#include "node/verification/signature_check.hpp"
#include "sdk/config/cluster_config.hpp"

namespace breakwater {

// These encode and decode frames between replicas. `message` must be one of that engine's, of state transfer, or about
// the chain. `from` is the channel's sender.
Bytes encode_message(const EngineDescriptor& engine, const Message& message);
std::expected<MessagePtr, RejectReason> decode_message(const Configuration& configuration, ByteView frame,
                                                       ReplicaId from);

// It signs and checks what the engine's descriptor asks for, unless the BenchSettings say otherwise. One thread.
class HostedEngine {
 public:
  // `environment` and `roster` must outlive it. For `trusts_store`, see EngineContext.
  HostedEngine(Environment& environment, const ClusterConfig& cluster, const ChainEntry& chain_entry, ReplicaId self,
               const Seed& seed, const Roster& roster, bool trusts_store = false);

  const EngineDescriptor& descriptor() const { return descriptor_; }
  EngineFactory& factory() { return *factory_; }
  const GateAuthenticator& authenticator() const { return *authenticator_; }
  // Returns the signer for replies to clients, or null if replies are not signed.
  Signer* reply_signer() { return descriptor_.signs ? &signer_ : nullptr; }
  // Returns a function with which a learner checks an archived slot's certificate. Empty if the engine signs nothing.
  std::function<bool(ByteView record)> slot_checker() const;

  bool verifies_requests() const { return verifies_requests_; }
  // Returns the signature check that this request needs, so that a worker thread can run it. Returns nothing if
  // requests are not signed, or if the client's key is unknown.
  std::optional<SignatureCheck> check_for(const Request& request) const;
  // Authenticates the request, without repeating a check that has run. `check` is what check_for() returned for this
  // request, in this configuration or an earlier one.
  std::expected<Verified<RequestPtr>, RejectReason> authenticate(RequestPtr request,
                                                                 const std::optional<SignatureCheck>& check);

  Bytes encode(const Message& message) const { return encode_message(descriptor_, message); }
  std::expected<MessagePtr, RejectReason> decode(ByteView frame, ReplicaId from = {}) const {
    return decode_message(configuration_, frame, from);
  }

  std::uint64_t signatures_made() const { return ed25519_signer_.signatures(); }
  std::uint64_t signatures_verified() const { return ed25519_checker_.verifications() + verified_by_workers_; }

 private:
  const Configuration configuration_;
  const EngineDescriptor& descriptor_ = configuration_.descriptor();
  const Roster& roster_;
  const bool verifies_requests_;
  std::uint64_t verified_by_workers_ = 0;
  Ed25519Signer ed25519_signer_;
  Ed25519Checker ed25519_checker_;
  CachingSigner caching_signer_{ed25519_signer_, ed25519_checker_};
  PlaceholderSigner placeholder_{ed25519_signer_.identity()};
  Signer& signer_;
  WaivingChecker waiving_checker_;
  const std::unique_ptr<EngineFactory> factory_;
  std::unique_ptr<GateAuthenticator> authenticator_;
};

}  // namespace breakwater
