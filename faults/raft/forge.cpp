// A leader that edits or invents a client's command in the entries that it sends (hazard 6).
#include "faults/adversary/batch_variants.hpp"
#include "faults/raft/adversary.hpp"

namespace breakwater::adversary {

namespace {

class RaftForger final : public RaftAdversary {
 public:
  using RaftAdversary::RaftAdversary;

 protected:
  // All followers get the same forgery.
  void rewrite(Outbound outbound, std::vector<Outbound>& out) override {
    if (const auto append = own<raft::AppendEntries>(outbound)) {
      outbound.message = with_altered_entries(*append, [this](SequenceNumber n, const raft::Entry& entry) {
        return raft::Entry{entry.term, forged_batch(*entry.batch, n, config_.max_batch_requests)};
      });
    }
    out.push_back(std::move(outbound));
  }
};

}  // namespace

std::unique_ptr<Engine> make_raft_forger(std::unique_ptr<Engine> correct, const Strategy& strategy,
                                         const raft::Config& config) {
  return std::make_unique<RaftForger>(std::move(correct), strategy, config);
}

}  // namespace breakwater::adversary
