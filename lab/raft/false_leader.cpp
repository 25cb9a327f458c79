// A replica that leads a term for which nobody elected it (hazard 13 in docs/contribute/hazards.md).
#include <utility>

#include "lab/raft/adversary.hpp"

namespace breakwater::adversary {

namespace {

class FalseLeader final : public RaftAdversary {
 public:
  using RaftAdversary::RaftAdversary;

  void on_tick() override {
    if (ticks_ % config_.election_timeout_ticks == 0) is_due_ = true;
  }

 protected:
  // Remembers the leader's latest append. The false entries start at the same place.
  void observe(const MessagePtr& message) override {
    const auto append = std::dynamic_pointer_cast<const raft::AppendEntries>(message);
    if (append != nullptr && !append->entries.empty()) latest_ = append;
  }

  // Once per election timeout, sends empty entries to replace the true leader's latest entries.
  void add_unsolicited(std::vector<Outbound>& out) override {
    if (latest_ == nullptr || !std::exchange(is_due_, false)) return;
    const ViewNumber term = status().view.plus(claims_++ % 2);  // the leader's term and the next one, in turn
    std::vector<raft::Entry> entries(latest_->entries.size(), raft::Entry{term, nullptr});
    if (term < latest_->term || latest_->previous_term > term) return;
    auto append = std::make_shared<raft::AppendEntries>(self_, term, latest_->previous_index, latest_->previous_term,
                                                        SequenceNumber(0), 0U, latest_->clock, std::move(entries));
    out.push_back({std::nullopt, std::move(append), std::nullopt});
    latest_.reset();
  }

 private:
  std::shared_ptr<const raft::AppendEntries> latest_;
  std::uint64_t claims_ = 0;
  bool is_due_ = true;
};

}  // namespace

std::unique_ptr<Engine> make_raft_false_leader(AdversaryParts& parts) { return std::make_unique<FalseLeader>(parts); }

}  // namespace breakwater::adversary
