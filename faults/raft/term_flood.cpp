// A replica that claims ever higher terms, many in each tick (hazard 12).
#include "faults/adversary/flood.hpp"
#include "faults/raft/adversary.hpp"

namespace breakwater::adversary {

namespace {

class TermFlooder final : public RaftAdversary {
 public:
  using RaftAdversary::RaftAdversary;

  void tick(AgreedTime wall_clock) override {
    flood_.tick();
    RaftAdversary::tick(wall_clock);
  }

 protected:
  // Alternates between two messages. The first is a vote request: a replica that hears a leader refuses it and keeps
  // its term. The second is an answer to an append, which makes any leader step down.
  void add_unsolicited(std::vector<Outbound>& out) override {
    while (const auto distance = flood_.next()) {
      const ViewNumber term = status().view.plus(*distance);
      out.push_back({std::nullopt, claim(term), std::nullopt});
      asks_ = !asks_;
    }
  }

 private:
  MessagePtr claim(ViewNumber term) const {
    if (asks_) return std::make_shared<raft::RequestVote>(self_, term, false, SequenceNumber(0), ViewNumber(0));
    return std::make_shared<raft::AppendEntriesResult>(self_, term, false, SequenceNumber(0), SequenceNumber(0),
                                                       SequenceNumber(0), std::uint64_t{0}, AgreedTime(0));
  }

  FloodSchedule flood_;
  bool asks_ = false;
};

}  // namespace

std::unique_ptr<Engine> make_raft_term_flooder(std::unique_ptr<Engine> correct, const Strategy& strategy,
                                               const raft::Config& config) {
  return std::make_unique<TermFlooder>(std::move(correct), strategy, config);
}

}  // namespace breakwater::adversary
