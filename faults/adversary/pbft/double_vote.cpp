// A voter that votes for two digests: the proposed one, and one that it made up (hazard 10).
#include "crypto/digest.hpp"
#include "faults/adversary/pbft/adversary.hpp"

namespace breakwater::adversary {

namespace {

class DoubleVoter final : public PbftAdversary {
 public:
  using PbftAdversary::PbftAdversary;

 protected:
  void rewrite(Outbound outbound, std::vector<Outbound>& out) override {
    const auto vote = own<pbft::StatementMessage>(outbound);
    const MessagePtr second = vote != nullptr && is_active_at(vote->sequence()) ? contradicting(*vote) : nullptr;
    if (second == nullptr) return out.push_back(std::move(outbound));
    // Normally all replicas get both votes. In every second slot, each commit goes to only half of them.
    if (vote->kind() != pbft::MessageKind::commit || vote->sequence().value % 2 == 1) {
      out.push_back(outbound);
      return out.push_back({outbound.to, second, outbound.after});
    }
    for (const ReplicaId to : recipients(outbound)) {
      out.push_back({to, config_.quorums.place_of(to) % 2 == 0 ? outbound.message : second, outbound.after});
    }
  }

 private:
  MessagePtr contradicting(const pbft::StatementMessage& vote) const {
    const Digest other = hash("made up", vote.digest().view());
    if (vote.kind() == pbft::MessageKind::commit) {
      return std::make_shared<pbft::Commit>(sign(StatementKind::commit, vote, other));
    }
    // The primary's signature cannot be forged. The second prepare carries the original, which does not match.
    if (const auto* prepare = dynamic_cast<const pbft::Prepare*>(&vote)) {
      return std::make_shared<pbft::Prepare>(sign(StatementKind::prepare, vote, other), prepare->primary,
                                             prepare->primary_signature);
    }
    return nullptr;
  }
};

}  // namespace

std::unique_ptr<Engine> make_double_voter(std::unique_ptr<Engine> correct, const Strategy& strategy,
                                          const pbft::Config& config, Signer& signer) {
  return std::make_unique<DoubleVoter>(std::move(correct), strategy, config, signer);
}

}  // namespace breakwater::adversary
