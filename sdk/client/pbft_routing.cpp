#include "sdk/client/routing_policy.hpp"

namespace breakwater {

namespace {

class PbftRoutingPolicy final : public RoutingPolicy {
 public:
  explicit PbftRoutingPolicy(const Quorums& quorums) : RoutingPolicy(quorums, true) {}

  bool sends_request_auths() const override { return signs_requests; }
  std::optional<ReplicaId> presumed_leader(ViewNumber view) const override {
    if (timed_out_in_ >= view) return std::nullopt;
    return quorums().in_turn(view.value);
  }
  void timed_out(ViewNumber view) override { timed_out_in_ = view; }

 private:
  std::optional<ViewNumber> timed_out_in_;  // the view whose primary was too slow
};

}  // namespace

std::unique_ptr<RoutingPolicy> pbft_routing_policy(const Quorums& quorums) {
  return std::make_unique<PbftRoutingPolicy>(quorums);
}

}  // namespace breakwater
