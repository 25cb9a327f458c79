// A leader that tells one half of the followers one thing, and the other half another, in the same index and term
// (hazard 1).
#include <algorithm>
#include <map>

#include "faults/adversary/batch_variants.hpp"
#include "faults/adversary/raft/adversary.hpp"

namespace breakwater::adversary {

namespace {

class RaftEquivocator final : public RaftAdversary {
 public:
  using RaftAdversary::RaftAdversary;

 protected:
  void rewrite(Outbound outbound, std::vector<Outbound>& out) override {
    const auto append = own<raft::AppendEntries>(outbound);
    if (append == nullptr) return out.push_back(std::move(outbound));
    prepare_conflicting_entries(*append);
    const auto conflicting_entry = [&](SequenceNumber n, const raft::Entry& entry) {
      const auto sent = conflicting_entries_.find(n);
      return sent != conflicting_entries_.end() && sent->second.term == entry.term ? sent->second : entry;
    };
    const MessagePtr conflicting = with_altered_entries(*append, conflicting_entry);
    for (const ReplicaId to : recipients(outbound))
      out.push_back({to, gets_conflicting_message(to) ? conflicting : append, outbound.after});
  }

 private:
  static constexpr ClientId kOperator{0};
  // An engine sends entries from memory, and keeps fewer than this number there.
  static constexpr std::size_t kEntriesKept = 8192;

  // Invents the false version of each entry only once, so that a follower that asks again gets the same lie. The
  // entries of a term arrive here in order.
  void prepare_conflicting_entries(const raft::AppendEntries& m) {
    SequenceNumber n = m.previous_index;
    for (const raft::Entry& entry : m.entries) {
      n = n.next();
      if (!is_own(m, entry) || !is_active_at(n)) continue;
      if (const auto sent = conflicting_entries_.find(n);
          sent != conflicting_entries_.end() && sent->second.term == entry.term)
        continue;
      if (postponed_ != nullptr && postponed_in_ != m.term) postponed_.reset();
      conflicting_entries_.insert_or_assign(n, make_conflicting_entry(entry));
      if (conflicting_entries_.size() > kEntriesKept) conflicting_entries_.erase(conflicting_entries_.begin());
    }
  }

  // Reverses the requests. A single request cannot be reordered, so it moves to the end of the next entry. The
  // operator's requests are not postponed, because a suite cannot be sold twice unless its voyage is open.
  raft::Entry make_conflicting_entry(const raft::Entry& entry) {
    const std::vector<RequestPtr>& requests = entry.batch->requests;
    if (requests.size() == 1 && postponed_ == nullptr && requests.front()->client != kOperator) {
      postponed_ = requests.front();
      postponed_in_ = entry.term;
      return {entry.term, nullptr};
    }
    std::vector<RequestPtr> other = requests;
    std::ranges::reverse(other);
    if (postponed_ != nullptr && fits_in_batch(*entry.batch, *postponed_, kMaxRequestsPerBatch))
      other.push_back(postponed_);
    postponed_.reset();
    return {entry.term, make_batch(entry.batch->time, std::move(other))};
  }

  std::map<SequenceNumber, raft::Entry> conflicting_entries_;
  RequestPtr postponed_;  // left out of the latest entry
  ViewNumber postponed_in_;
};

}  // namespace

std::unique_ptr<Engine> make_raft_equivocator(std::unique_ptr<Engine> correct, const Strategy& strategy,
                                              const raft::Config& config) {
  return std::make_unique<RaftEquivocator>(std::move(correct), strategy, config);
}

}  // namespace breakwater::adversary
