// A replica that votes with the others, but claims in every tick that it has decided nothing yet. This small message
// makes each peer read and send a whole window of old slots.
#include <utility>

#include "faults/pbft/adversary.hpp"

namespace breakwater::adversary {

namespace {

class FarBehind final : public PbftAdversary {
 public:
  using PbftAdversary::PbftAdversary;

  void tick(AgreedTime wall_clock) override {
    is_due_ = true;
    PbftAdversary::tick(wall_clock);
  }

 protected:
  // Drops the true status messages, which would contradict the false ones.
  void rewrite(Outbound outbound, std::vector<Outbound>& out) override {
    if (is_active() && own<pbft::Status>(outbound) != nullptr) return;
    out.push_back(std::move(outbound));
  }

  void add_unsolicited(std::vector<Outbound>& out) override {
    if (!std::exchange(is_due_, false)) return;
    auto status = std::make_shared<pbft::Status>(config_.self);
    status->view = this->status().view;
    status->window = kMaxWindowBytes;
    out.push_back({std::nullopt, std::move(status), std::nullopt});
  }

 private:
  bool is_due_ = false;
};

}  // namespace

std::unique_ptr<Engine> make_far_behind(std::unique_ptr<Engine> correct, const Strategy& strategy,
                                        const pbft::Config& config, Signer& signer) {
  return std::make_unique<FarBehind>(std::move(correct), strategy, config, signer);
}

}  // namespace breakwater::adversary
