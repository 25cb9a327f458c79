// Raft in a replica process.
#include "app/node/engines/engine_adapters.hpp"
#include "app/node/engines/engine_config.hpp"
#include "crypto/keys.hpp"
#include "raft/codec/codec.hpp"
#include "raft/factory.hpp"

namespace breakwater {

namespace {

class RaftAdapter final : public EngineAdapter {
 public:
  RaftAdapter(const ClusterConfig& cluster, const ChainEntry& chain_entry, ReplicaId self, const Roster& roster)
      : config_(raft_config(chain_entry, self)),
        factory_(config_),
        checker_(roster),
        signed_requests_(checker_, cluster.cluster),
        authenticator_(cluster.bench.signed_requests ? static_cast<const GateAuthenticator&>(signed_requests_)
                                                     : channel_) {}

  EngineFactory& factory() override { return factory_; }
  const GateAuthenticator& authenticator() const override { return authenticator_; }
  Signer* reply_signer() override { return nullptr; }

  std::function<bool(ByteView)> slot_checker() const override { return nullptr; }

  std::unique_ptr<Engine> corrupt(std::unique_ptr<Engine> correct, adversary::ReplicaFaults& faults) override {
    return faults.decorate(std::move(correct), config_);
  }
  void trust_store() override {}
  SignatureCounts signatures() const override { return {0, checker_.verifications()}; }

 private:
  Bytes encode_own(const Message& message) const override {
    return encode_frame(dynamic_cast<const raft::RaftMessage&>(message));
  }
  std::expected<MessagePtr, RejectReason> decode_own(ByteView frame) const override { return decode_raft_frame(frame); }

  raft::Config config_;
  raft::RaftFactory factory_;
  ChannelAuthenticator channel_;
  Ed25519Checker checker_;  // checks requests, if they are signed
  SignedRequestAuthenticator signed_requests_;
  const GateAuthenticator& authenticator_;
};

}  // namespace

std::unique_ptr<EngineAdapter> make_raft_adapter(const ClusterConfig& cluster, const ChainEntry& chain_entry,
                                                 ReplicaId self, const Seed&, const Roster& roster) {
  return std::make_unique<RaftAdapter>(cluster, chain_entry, self, roster);
}

}  // namespace breakwater
