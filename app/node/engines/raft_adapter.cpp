// Raft in a replica process.
#include "app/node/engines/engine_adapters.hpp"
#include "app/node/engines/engine_config.hpp"
#include "crypto/keys.hpp"
#include "net/codec/codec.hpp"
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

  MessagePtr question(bool) const override {
    return std::make_shared<const raft::Status>(config_.self, ViewNumber(0), SequenceNumber(0), SequenceNumber(0),
                                                true);
  }
  std::optional<PeerReport> report_of(const Message& message) const override {
    const auto* status = dynamic_cast<const raft::Status*>(&message);
    if (status == nullptr) return std::nullopt;
    // No term begins before all have joined. So a peer that has begun knows an earlier store of ours.
    const bool has_history =
        status->has_begun || status->term.value > 0 || status->last_index.value > 0 || status->committed.value > 0;
    const bool has_joined = true;  // raft/election.cpp waits for members that have not joined
    return PeerReport{status->sender(), has_history, has_joined};
  }
  // All peers must vouch for a member that joins: raft/election.cpp says why.
  std::optional<std::uint64_t> probe_grace_ms() const override { return std::nullopt; }

  std::unique_ptr<Engine> corrupt(std::unique_ptr<Engine> correct, adversary::ReplicaFaults& faults) override {
    return faults.decorate(std::move(correct), config_);
  }
  void trust_store() override {
    config_.bootstrap_needs_all = false;
    factory_ = raft::RaftFactory(config_);
  }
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
