// The base of Raft's lying engines. It builds Raft messages, which are not signed.
#pragma once

#include <functional>

#include "faults/adversary/byzantine_engine.hpp"
#include "raft/config.hpp"
#include "raft/messages.hpp"

namespace breakwater::adversary {

class RaftAdversary : public ByzantineEngine {
 public:
  RaftAdversary(std::unique_ptr<Engine> correct, const Strategy& strategy, const raft::Config& config)
      : ByzantineEngine(std::move(correct), strategy, config.self, config.quorums), config_(config) {}

 protected:
  bool leads() const { return status().role == ReplicaRole::leader; }

  // Whether this replica proposed the entry's batch itself, as the leader of the message's term.
  static bool is_own(const raft::AppendEntries& m, const raft::Entry& entry) {
    return entry.batch != nullptr && entry.term == m.term;
  }
  // Returns a copy of the append, with `alter` applied to each entry that this replica lies about.
  MessagePtr with_altered_entries(const raft::AppendEntries& m,
                                  const std::function<raft::Entry(SequenceNumber, const raft::Entry&)>& alter) const {
    std::vector<raft::Entry> entries;
    SequenceNumber n = m.previous_index;
    for (const raft::Entry& entry : m.entries) {
      n = n.next();
      entries.push_back(is_own(m, entry) && is_active_at(n) ? alter(n, entry) : entry);
    }
    return std::make_shared<raft::AppendEntries>(self_, m.term, m.previous_index, m.previous_term, m.leader_commit,
                                                 m.round, m.clock, std::move(entries));
  }

  const raft::Config config_;
};

}  // namespace breakwater::adversary
