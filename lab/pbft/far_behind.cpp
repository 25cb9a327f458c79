// A replica that votes with the others, but claims in every tick that it has decided nothing yet. This small message
// makes each peer read and send a whole window of old slots.
#include "lab/pbft/adversary.hpp"

namespace breakwater::adversary {

namespace {

class FarBehind final : public PbftAdversary {
 public:
  using PbftAdversary::PbftAdversary;

 protected:
  // Drops the true status messages, which would contradict the false ones.
  void rewrite(Outbound outbound, std::vector<Outbound>& out) override {
    if (is_active() && own<pbft::Status>(outbound) != nullptr) return;
    out.push_back(std::move(outbound));
  }

  void add_unsolicited(std::vector<Outbound>& out) override {
    if (!take_tick()) return;
    auto status = std::make_shared<pbft::Status>(config_.self);
    status->view = this->status().view;
    status->window = kMaxWindowBytes;
    out.push_back({std::nullopt, std::move(status), std::nullopt});
  }
};

}  // namespace

std::unique_ptr<Engine> make_far_behind(AdversaryParts& parts) { return std::make_unique<FarBehind>(parts); }

}  // namespace breakwater::adversary
