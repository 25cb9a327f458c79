// A leader that ignores one client and serves all others (hazard 5 in docs/contribute/hazards.md).
#include "lab/raft/adversary.hpp"

namespace breakwater::adversary {

namespace {

class RaftCensor final : public RaftAdversary {
 public:
  explicit RaftCensor(AdversaryParts& parts) : RaftAdversary(parts), victim_(chosen_client(parts.strategy)) {}

 private:
  bool ignores(const Request& request) const override { return request.client == victim_ && is_active() && leads(); }

  const ClientId victim_;
};

}  // namespace

std::unique_ptr<Engine> make_raft_censor(AdversaryParts& parts) { return std::make_unique<RaftCensor>(parts); }

}  // namespace breakwater::adversary
