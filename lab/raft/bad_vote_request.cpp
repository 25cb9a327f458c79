// A candidate that claims a longer and newer log than it has (hazard 11 in docs/contribute/hazards.md).
#include <deque>

#include "lab/raft/adversary.hpp"

namespace breakwater::adversary {

namespace {

// Delays incoming appends, so that the replica lacks committed entries when it asks for votes.
class BadCandidate final : public RaftAdversary {
 public:
  using RaftAdversary::RaftAdversary;

  bool step(Verified<MessagePtr> message) override {
    const bool is_append = dynamic_cast<const raft::AppendEntries*>(message->get()) != nullptr;
    if (!is_append || !is_active()) return RaftAdversary::step(std::move(message));
    if (late_.size() < kLateMessages) late_.push_back({ticks_ + kLateTicks, std::move(message)});
    return true;
  }
  void on_tick() override {
    for (; !late_.empty() && late_.front().due_tick <= ticks_; late_.pop_front()) {
      RaftAdversary::step(std::move(late_.front().message));
    }
  }

 protected:
  void rewrite(Outbound outbound, std::vector<Outbound>& out) override {
    const auto question = own<raft::RequestVote>(outbound);
    if (question != nullptr && is_active()) {
      outbound.message = std::make_shared<raft::RequestVote>(self_, question->term, question->pre_vote,
                                                             question->last_index.plus(kClaimed), question->term);
    }
    out.push_back(std::move(outbound));
  }

 private:
  static constexpr std::uint64_t kLateTicks = 20;     // the delay, which is below the election timeout
  static constexpr std::size_t kLateMessages = 4096;  // further messages are dropped
  static constexpr std::uint64_t kClaimed = 1000;     // entries that it does not have

  struct Late {
    std::uint64_t due_tick;
    Verified<MessagePtr> message;
  };
  std::deque<Late> late_;
};

}  // namespace

std::unique_ptr<Engine> make_raft_bad_candidate(AdversaryParts& parts) { return std::make_unique<BadCandidate>(parts); }

}  // namespace breakwater::adversary
