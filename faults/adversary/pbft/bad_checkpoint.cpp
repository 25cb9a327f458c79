// A replica that signs a state it does not have. Some peers get the true root, others a false one (hazard 16).
#include "crypto/digest.hpp"
#include "faults/adversary/pbft/adversary.hpp"

namespace breakwater::adversary {

namespace {

class BadCheckpointer final : public PbftAdversary {
 public:
  using PbftAdversary::PbftAdversary;

 protected:
  // Each recipient in turn gets the true root, the false root, or both. The two together prove the lie.
  void rewrite(Outbound outbound, std::vector<Outbound>& out) override {
    const auto vote = own<pbft::Checkpoint>(outbound);
    if (vote == nullptr || !is_active_at(vote->sequence())) return out.push_back(std::move(outbound));
    const Digest root = hash("a state of its own", vote->digest().view());
    const auto falsified = std::make_shared<pbft::Checkpoint>(sign(StatementKind::checkpoint, *vote, root));
    for (const ReplicaId to : recipients(outbound)) {
      const std::uint64_t turn = sent_++ % 3;
      if (turn != 0) out.push_back({to, falsified, outbound.after});
      if (turn != 1) out.push_back({to, vote, outbound.after});
    }
  }

 private:
  std::uint64_t sent_ = 0;
};

}  // namespace

std::unique_ptr<Engine> make_bad_checkpointer(std::unique_ptr<Engine> correct, const Strategy& strategy,
                                              const pbft::Config& config, Signer& signer) {
  return std::make_unique<BadCheckpointer>(std::move(correct), strategy, config, signer);
}

}  // namespace breakwater::adversary
