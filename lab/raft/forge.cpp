// A leader that edits or invents a client's command in the entries that it sends (hazard 6 in
// docs/contribute/hazards.md).
#include "lab/adversary/batch_variants.hpp"
#include "lab/raft/adversary.hpp"

namespace breakwater::adversary {

namespace {

class RaftForger final : public RaftAdversary {
 public:
  using RaftAdversary::RaftAdversary;

 protected:
  // All followers get the same forgery.
  void rewrite(Outbound outbound, std::vector<Outbound>& out) override {
    if (const auto m = own<raft::AppendEntries>(outbound)) {
      std::vector<raft::Entry> entries = m->entries;
      SequenceNumber n = m->previous_index;
      for (raft::Entry& entry : entries) {
        n = n.next();
        const bool is_own = entry.batch != nullptr && entry.term == m->term;
        if (is_own && is_active_at(n)) entry = {entry.term, forged_batch(*entry.batch, n, config_.max_batch_requests)};
      }
      outbound.message =
          std::make_shared<raft::AppendEntries>(self_, m->term, m->previous_index, m->previous_term, m->leader_commit,
                                                m->round, m->clock, std::move(entries));
    }
    out.push_back(std::move(outbound));
  }
};

}  // namespace

std::unique_ptr<Engine> make_raft_forger(AdversaryParts& parts) { return std::make_unique<RaftForger>(parts); }

}  // namespace breakwater::adversary
