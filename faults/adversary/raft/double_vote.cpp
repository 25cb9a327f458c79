// A voter that votes for every candidate without any check, even within one term (hazard 10).
#include <map>

#include "faults/adversary/raft/adversary.hpp"

namespace breakwater::adversary {

namespace {

class RaftDoubleVoter final : public RaftAdversary {
 public:
  using RaftAdversary::RaftAdversary;

 protected:
  void observe(const MessagePtr& message) override {
    if (const auto question = std::dynamic_pointer_cast<const raft::RequestVote>(message)) {
      asked_[question->sender()] = question->term;
    }
  }

  void rewrite(Outbound outbound, std::vector<Outbound>& out) override {
    const auto vote = own<raft::RequestVoteResult>(outbound);
    if (vote != nullptr && !vote->granted && is_active() && outbound.to) {
      outbound.message =
          std::make_shared<raft::RequestVoteResult>(self_, asked_[*outbound.to], vote->pre_vote, true, vote->clock);
    }
    out.push_back(std::move(outbound));
  }

 private:
  std::map<ReplicaId, ViewNumber> asked_;  // the term of each candidate's last request
};

}  // namespace

std::unique_ptr<Engine> make_raft_double_voter(std::unique_ptr<Engine> correct, const Strategy& strategy,
                                               const raft::Config& config) {
  return std::make_unique<RaftDoubleVoter>(std::move(correct), strategy, config);
}

}  // namespace breakwater::adversary
