// A leader that delays its entries, but sends heartbeats on time to stay the leader (hazard 4 in
// docs/contribute/hazards.md). A scenario's rule cannot do that: the followers would refuse the heartbeats that
// overtake the entries, and the leader would lose its term.
#include <algorithm>
#include <deque>

#include "lab/raft/adversary.hpp"

namespace breakwater::adversary {

namespace {

class RaftSlow final : public RaftAdversary {
 public:
  explicit RaftSlow(AdversaryParts& parts)
      : RaftAdversary(parts), delay_ticks_(delay_ms_of(parts.strategy) / parts.strategy.tick_ms) {}

 protected:
  // A follower whose entries are held back gets heartbeats for index 0. It would refuse one for an index that it lacks.
  void rewrite(Outbound outbound, std::vector<Outbound>& out) override {
    const auto append = own<raft::AppendEntries>(outbound);
    if (append == nullptr) return out.push_back(std::move(outbound));
    for (const ReplicaId to : recipients(outbound)) {
      const bool is_new = !append->entries.empty() && is_active_at(append->previous_index.next());
      if (is_new && !is_held(to, *append)) held_.push_back({ticks_ + delay_ticks_, to, append});
      const bool waits = is_new || std::ranges::count(held_, to, &Waiting::to) > 0;
      out.push_back({to, waits ? as_heartbeat(*append) : outbound.message, outbound.after});
    }
  }

  // Messages that were held back in an earlier term are dropped, because no follower would accept them.
  void add_unsolicited(std::vector<Outbound>& out) override {
    for (; !held_.empty() && held_.front().due_tick <= ticks_; held_.pop_front()) {
      const Waiting& due = held_.front();
      if (due.append->term == status().view) out.push_back({due.to, due.append, std::nullopt});
    }
  }

 private:
  struct Waiting {
    std::uint64_t due_tick;
    ReplicaId to;
    std::shared_ptr<const raft::AppendEntries> append;
  };

  // Whether the same entries are already held back. That happens when the follower asks for them again.
  bool is_held(ReplicaId to, const raft::AppendEntries& m) const {
    return std::ranges::any_of(held_, [&](const Waiting& w) {
      return w.to == to && w.append->term == m.term && w.append->previous_index == m.previous_index &&
             w.append->entries.size() >= m.entries.size();
    });
  }
  MessagePtr as_heartbeat(const raft::AppendEntries& m) const {
    return std::make_shared<raft::AppendEntries>(self_, m.term, SequenceNumber(0), ViewNumber(0), SequenceNumber(0),
                                                 m.round, m.clock, std::vector<raft::Entry>{});
  }

  const std::uint64_t delay_ticks_;
  std::deque<Waiting> held_;  // the delayed appends; the leader's pipeline bounds them
};

}  // namespace

std::unique_ptr<Engine> make_raft_slow(AdversaryParts& parts) { return std::make_unique<RaftSlow>(parts); }

}  // namespace breakwater::adversary
