// A leader that ignores one client and serves all others (hazard 5).
#include "faults/adversary/options.hpp"
#include "faults/raft/adversary.hpp"

namespace breakwater::adversary {

namespace {

class RaftCensor final : public RaftAdversary {
 public:
  RaftCensor(std::unique_ptr<Engine> correct, const Strategy& strategy, const raft::Config& config)
      : RaftAdversary(std::move(correct), strategy, config), victim_(chosen_client(strategy)) {}

  void submit(Verified<RequestPtr> request, bool is_read) override {
    if (!is_ignored(**request)) RaftAdversary::submit(std::move(request), is_read);
  }
  bool step(Verified<MessagePtr> message) override {
    const RequestPtr request = (*message)->relayed_client_request();
    return (request != nullptr && is_ignored(*request)) || RaftAdversary::step(std::move(message));
  }

 private:
  bool is_ignored(const Request& request) const { return request.client == victim_ && is_active() && leads(); }

  const ClientId victim_;
};

}  // namespace

std::unique_ptr<Engine> make_raft_censor(std::unique_ptr<Engine> correct, const Strategy& strategy,
                                         const raft::Config& config) {
  return std::make_unique<RaftCensor>(std::move(correct), strategy, config);
}

}  // namespace breakwater::adversary
