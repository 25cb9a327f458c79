// PBFT in a replica process.
#include <algorithm>

#include "app/node/engines/engine_adapters.hpp"
#include "app/node/engines/engine_config.hpp"
#include "crypto/keys.hpp"
#include "crypto/unsigned.hpp"
#include "pbft/codec/codec.hpp"
#include "pbft/engine.hpp"
#include "pbft/factory.hpp"
#include "pbft/validation.hpp"

namespace breakwater {

namespace {

bool skips_signatures(const BenchSettings& bench) {
  return bench.insecure_unsigned_votes || bench.insecure_unsigned_requests;
}

class PbftAdapter final : public EngineAdapter {
 public:
  PbftAdapter(const ClusterConfig& cluster, const ChainEntry& chain_entry, ReplicaId self, const Seed& seed,
              const Roster& roster)
      : config_(pbft_config(cluster.cluster, chain_entry, self)),
        ed25519_signer_(SigningKey::from_seed(seed), config_.signatory(self)),
        ed25519_checker_(roster),
        caching_signer_(ed25519_signer_, ed25519_checker_),
        placeholder_(ed25519_signer_.identity()),
        signer_(cluster.bench.insecure_unsigned_votes ? static_cast<Signer&>(placeholder_) : caching_signer_),
        waiving_checker_(ed25519_checker_,
                         {cluster.bench.insecure_unsigned_votes, cluster.bench.insecure_unsigned_requests}),
        authenticator_(
            skips_signatures(cluster.bench) ? static_cast<const SignatureChecker&>(waiving_checker_) : ed25519_checker_,
            cluster.cluster, [this](const Message& m) { return pbft::is_sound(m, config_); }),
        factory_(std::in_place, config_, signer_) {}

  EngineFactory& factory() override { return *factory_; }
  const GateAuthenticator& authenticator() const override { return authenticator_; }
  Signer* reply_signer() override { return &signer_; }

  std::function<bool(ByteView)> slot_checker() const override {
    return [this](ByteView record) { return factory_->proves(record, authenticator_); };
  }

  std::unique_ptr<Engine> corrupt(std::unique_ptr<Engine> correct, adversary::ReplicaFaults& faults) override {
    auto* const engine = dynamic_cast<pbft::PbftEngine*>(correct.get());
    if (engine != nullptr && faults.strategy()) engine->skip_resignation();
    return faults.decorate(std::move(correct), config_, signer_);
  }
  void trust_store() override {
    config_.rollback_detection_ticks = 0;
    factory_.emplace(config_, signer_);
  }
  SignatureCounts signatures() const override {
    return {ed25519_signer_.signatures(), ed25519_checker_.verifications()};
  }

 private:
  Bytes encode_own(const Message& message) const override {
    return encode_frame(dynamic_cast<const pbft::PbftMessage&>(message));
  }
  std::expected<MessagePtr, RejectReason> decode_own(ByteView frame) const override {
    return decode_pbft_frame(frame, longest_bodies_);
  }

  pbft::Config config_;
  const pbft::BodyLimits longest_bodies_ = pbft::body_limits(config_.quorums.quorum, config_.log_window);
  Ed25519Signer ed25519_signer_;
  Ed25519Checker ed25519_checker_;
  CachingSigner caching_signer_;
  PlaceholderSigner placeholder_;
  Signer& signer_;
  WaivingChecker waiving_checker_;
  SignatureAuthenticator authenticator_;
  std::optional<pbft::PbftFactory> factory_;  // never empty
};

}  // namespace

std::unique_ptr<EngineAdapter> make_pbft_adapter(const ClusterConfig& cluster, const ChainEntry& chain_entry,
                                                 ReplicaId self, const Seed& seed, const Roster& roster) {
  return std::make_unique<PbftAdapter>(cluster, chain_entry, self, seed, roster);
}

}  // namespace breakwater
