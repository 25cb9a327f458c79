// Before its first vote, a replica with an empty store asks whether the group has a history that it lost.
#pragma once

#include <map>
#include <optional>

#include "core/ids.hpp"
#include "core/quorum.hpp"

namespace breakwater {

// What a peer's status says of the group.
struct PeerReport {
  ReplicaId peer;
  bool has_history;  // any proposal, entry, term or checkpoint beyond zero
  bool has_joined;   // the peer no longer needs others to vouch for it
};

// A replica that lost its store has forgotten its promises, so it must not vote again. But in a new group all stores
// are empty too. The replica asks its peers to tell the two cases apart. While it probes, it sends only its own empty
// status as a question, and it decides by the latest status of each peer.
//
// Once the peers have vouched for the replica, it joins by claiming its store. The claim records durably that it has
// promised nothing so far. Each later promise is written to the same store before it is sent. So a replica that has
// joined may crash at any time and restart like any other. It begins to work when a quorum, including itself, has
// joined. If it began earlier, a request would create a history, and peers that were still asking would be refused. One
// crash would then leave too few replicas.
//
// A replica with an empty store is refused if the group has a history, even if that replica never ran. In Raft this
// case cannot occur, because no term begins before all have joined (raft/election.cpp). A PBFT group must be able to
// begin without f of its members. The others cannot vouch for a latecomer, because f of them may lie about what it
// signed. So a latecomer must rejoin, like a replica that lost its store.
//
// While the correct peers are heard, f faulty replicas can neither keep a fresh replica out nor let in one that lost
// its store. But the network decides which peers are heard. So this guards against an operator's mistake; it is not a
// proof. One thread.
class HistoryProbe {
 public:
  enum class Verdict {
    undecided,
    may_join,     // enough peers have no history
    may_begin,    // after joined(): enough others have joined too
    has_history,  // a weak quorum has history: this replica lost its own, if it did not join before
  };

  // `grace_ticks` is how long to wait for all peers once a quorum, including this replica, has joined. The wait lets a
  // replica that starts a little late still find a new group fresh. Without `grace_ticks`, all peers must be heard even
  // to join. `interval_ticks` is the time between two questions.
  HistoryProbe(ReplicaId self, Quorums quorums, std::optional<std::uint64_t> grace_ticks, std::uint64_t interval_ticks);

  // The caller guarantees that the channel authenticated the peer. Ignores reports from non-members and from `self`.
  void heard(const PeerReport& report);
  // Records that the replica has claimed its store. It can no longer be refused.
  void joined() { has_joined_ = true; }
  bool has_joined() const { return has_joined_; }
  // One tick. True when it is time to ask all peers.
  bool tick();

  Verdict verdict() const;
  std::size_t peers_heard() const { return known_.size(); }
  std::size_t peers_with_history() const { return count(&Known::has_history); }
  std::size_t peers_joined() const { return count(&Known::has_joined); }

 private:
  struct Known {
    bool has_history, has_joined;
  };
  std::size_t count(bool Known::* what) const;
  std::size_t members_joined() const;  // including this one

  ReplicaId self_;
  Quorums quorums_;
  std::optional<std::uint64_t> grace_ticks_;
  std::uint64_t interval_ticks_;
  std::uint64_t ticks_ = 0, ticks_with_quorum_ = 0;
  bool has_joined_ = false;
  std::map<ReplicaId, Known> known_;  // by peer: at most n-1
};

}  // namespace breakwater
