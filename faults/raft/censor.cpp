// A leader that ignores one client and serves all others (hazard 5).
#include "faults/adversary/options.hpp"
#include "faults/raft/adversary.hpp"

namespace breakwater::adversary {

namespace {

class RaftCensor final : public RaftAdversary {
 public:
  explicit RaftCensor(AdversaryParts& parts) : RaftAdversary(parts), victim_(chosen_client(parts.strategy)) {}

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

std::unique_ptr<Engine> make_raft_censor(AdversaryParts& parts) { return std::make_unique<RaftCensor>(parts); }

}  // namespace breakwater::adversary
