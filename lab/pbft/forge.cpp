// A primary that edits or invents a client's command in a batch, and signs the proposal (hazard 6 in
// docs/contribute/hazards.md).
#include "lab/adversary/batch_variants.hpp"
#include "lab/pbft/adversary.hpp"

namespace breakwater::adversary {

namespace {

class Forger final : public PbftAdversary {
 public:
  using PbftAdversary::PbftAdversary;

 protected:
  void rewrite(Outbound outbound, std::vector<Outbound>& out) override {
    if (const auto proposal = own_proposal(outbound)) {
      const BatchPtr batch = forged_batch(*proposal->batch, proposal->sequence(), config_.max_batch_requests);
      outbound.message = byzantine_signer_.pre_prepare(*proposal, batch);
    }
    out.push_back(std::move(outbound));
  }
};

}  // namespace

std::unique_ptr<Engine> make_forger(AdversaryParts& parts) { return std::make_unique<Forger>(parts); }

}  // namespace breakwater::adversary
