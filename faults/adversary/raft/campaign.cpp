// A replica that tries to win a Raft election before the others. Some lies can only be told by a leader.
#include "faults/adversary/raft/adversary.hpp"

namespace breakwater::adversary {

namespace {

// Its clock runs fast while no leader is known, so that its election timeout expires first. It asks for pre-votes like
// any other replica, and does not depose a leader.
class Campaigner final : public ByzantineEngine {
 public:
  using ByzantineEngine::ByzantineEngine;

  void tick(AgreedTime wall_clock) override {
    const int ticks = redirect() ? 1 : kTicksPerTick;
    for (int i = 0; i < ticks; ++i) correct_->tick(wall_clock);
  }

 protected:
  void rewrite(Outbound outbound, std::vector<Outbound>& out) override { out.push_back(std::move(outbound)); }

 private:
  // The campaigner waits one to two thirds of a timeout; a correct replica waits one to two timeouts. It must not be
  // faster, or a replica that starts a little late finds that its new group already has a history
  // (app/node/startup/history_probe.hpp).
  static constexpr int kTicksPerTick = 3;
};

}  // namespace

std::unique_ptr<Engine> make_raft_campaigner(std::unique_ptr<Engine> correct, const Strategy& strategy,
                                             const raft::Config& config) {
  return std::make_unique<Campaigner>(std::move(correct), strategy, config.self, config.quorums);
}

}  // namespace breakwater::adversary
