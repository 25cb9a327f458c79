// A primary that tells one half of the backups one thing, and the other half another (hazard 1).
#include <algorithm>

#include "crypto/batch.hpp"
#include "faults/adversary/pbft/adversary.hpp"

namespace breakwater::adversary {

namespace {

class Equivocator final : public PbftAdversary {
 public:
  using PbftAdversary::PbftAdversary;

 protected:
  // Each half gets its proposal together with a commit. If a quorum were one vote smaller, both would be decided.
  void rewrite(Outbound outbound, std::vector<Outbound>& out) override {
    const auto proposal = own_proposal(outbound);
    if (proposal == nullptr) return out.push_back(std::move(outbound));
    const BatchPtr other = variant(proposal->batch, proposal->sequence());
    const auto conflicting =
        std::make_shared<pbft::PrePrepare>(sign(StatementKind::pre_prepare, *proposal, other->digest), other);
    for (const ReplicaId backup : recipients(outbound)) {
      const auto& sent = gets_conflicting_message(backup) ? conflicting : proposal;
      out.push_back({backup, sent, outbound.after});
      out.push_back(
          {backup, std::make_shared<pbft::Commit>(sign(StatementKind::commit, *sent, sent->digest())), outbound.after});
    }
  }

 private:
  // Changes the order, the set of requests, or the time, in turn. A batch of one request can only differ in time.
  static BatchPtr variant(const BatchPtr& batch, SequenceNumber n) {
    std::vector<RequestPtr> requests = batch->requests;
    const std::uint64_t turn = requests.size() == 1 ? 2 : n.value % 3;
    if (turn == 0) std::ranges::reverse(requests);
    if (turn == 1) requests.pop_back();
    return make_batch(turn == 2 ? batch->time.next() : batch->time, std::move(requests));
  }
};

}  // namespace

std::unique_ptr<Engine> make_equivocator(std::unique_ptr<Engine> correct, const Strategy& strategy,
                                         const pbft::Config& config, Signer& signer) {
  return std::make_unique<Equivocator>(std::move(correct), strategy, config, signer);
}

}  // namespace breakwater::adversary
