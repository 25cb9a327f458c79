// A replica that tries to win a Raft election before the others. Some lies can only be told by a leader.
#include <utility>

#include "lab/raft/adversary.hpp"

namespace breakwater::adversary {

namespace {

// Its clock runs fast while no leader is known, so that its election timeout expires first. It asks for pre-votes like
// any other replica.
class Campaigner final : public RaftAdversary {
 public:
  Campaigner(AdversaryParts& parts, bool deposes) : RaftAdversary(parts), deposes_(deposes) {}

  void tick(AgreedTime wall_clock) override {
    ++ticks_;
    deposes_ = deposes_ && !leads();
    if (deposes_ && status().redirect && ticks_ >= attempt_ends_) {
      is_due_ = true;
      attempt_ends_ = ticks_ + 2 * config_.election_timeout_ticks;
    }
    // After it has deposed a leader, it needs one timeout to learn the new term, and a second one to campaign.
    const int ticks = deposes_ && ticks_ < attempt_ends_ ? 2 * kTicksPerTick : status().redirect ? 1 : kTicksPerTick;
    for (int i = 0; i < ticks; ++i) correct_->tick(wall_clock);
  }

 protected:
  // Deposes the leader with a message of the next term. A replica that sees a higher term forgets its leader
  // (dissertation, figure 3.1).
  void add_unsolicited(std::vector<Outbound>& out) override {
    if (!std::exchange(is_due_, false)) return;
    const auto claim = std::make_shared<raft::InstallSnapshotResult>(self_, status().view.next(), SequenceNumber(0));
    out.push_back({std::nullopt, claim, std::nullopt});
  }

 private:
  // The campaigner waits one to two thirds of a timeout; a correct replica waits one to two timeouts.
  static constexpr int kTicksPerTick = 3;

  bool deposes_;
  bool is_due_ = false;
  std::uint64_t attempt_ends_ = 0;
};

}  // namespace

std::unique_ptr<Engine> make_campaigner(AdversaryParts& parts, bool deposes) {
  return std::make_unique<Campaigner>(parts, deposes);
}

}  // namespace breakwater::adversary
