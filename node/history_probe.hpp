// Before its first vote, a replica with an empty or imported store asks whether the group has a history that it lost.
#pragma once

#include <map>
#include <optional>

#include "replication/ids.hpp"
#include "replication/quorum.hpp"

namespace breakwater {

// What a peer's status says of the group.
struct PeerReport {
  ReplicaId peer;
  bool has_history;             // any proposal, entry, term or checkpoint beyond zero, or beyond what was imported
  bool has_joined;              // it needs no one to vouch for it any more
  bool begins_earlier = false;  // than this store was imported at
};

// A replica that lost its store has lost the memory of what it promised, so it must not vote again; but a new group
// begins with empty stores everywhere. The peers tell the two apart: while it probes, a replica sends nothing but its
// question, which is its own empty status, and judges by the latest status of each peer.
//
// As soon as they have vouched for it, it joins: it claims its store. That is the durable record that it has promised
// nothing until then; whatever it promises later is in the same store before it is said. So who joined may die at any
// time, and starts like any other replica. It begins to work when a quorum has joined, itself included. Were it to
// begin earlier, a request would make a history, and whoever had asked and not joined yet would be refused: one crash,
// and too few would be left.
//
// Who has an empty store although the group has a history is refused. Was it never there? Under Raft that cannot be: no
// term begins before all have joined (raft/election.cpp). A PBFT group must begin without f of its members, and
// none of the others can vouch for who comes later: f of them may lie about what it signed. It is readmitted under
// new keys, as one that lost its store is.
//
// f faulty replicas alone can neither keep a fresh replica out nor let a forgetful one in while the correct peers are
// heard; which peers are heard is up to the network, so this is a guard against an operator's mistake, not a proof. One
// thread.
class HistoryProbe {
 public:
  enum class Verdict {
    undecided,
    may_join,      // enough peers have no history
    may_begin,     // after joined(): enough others have, too
    has_history,   // a weak quorum has history: this replica lost its own, if it did not join before
    begins_later,  // a weak quorum begins from an earlier checkpoint than this replica
  };

  // `grace_ticks`: how long to wait for all peers before a quorum, this replica included, may begin; without one all of
  // them must be heard even to join. A replica of a new group that starts a little later than the others still finds
  // them fresh that way. `interval_ticks`: between two questions.
  HistoryProbe(ReplicaId self, Quorums quorums, std::optional<std::uint64_t> grace_ticks, std::uint64_t interval_ticks);

  // The caller guarantees that the channel vouches for the peer. Reports of strangers and of itself count nothing.
  void heard(const PeerReport& report);
  // Its store is claimed. From here on nobody refuses it.
  void joined() { has_joined_ = true; }
  bool has_joined() const { return has_joined_; }
  // One tick. True when it is time to ask all peers.
  bool tick();

  Verdict verdict() const;
  std::size_t peers_heard() const { return known_.size(); }
  std::size_t peers_with_history() const { return count(&Known::has_history); }
  std::size_t peers_joined() const { return count(&Known::has_joined); }
  std::size_t peers_that_begin_earlier() const { return count(&Known::begins_earlier); }
  std::uint64_t ticks() const { return ticks_; }

 private:
  struct Known {
    bool has_history, has_joined, begins_earlier;
  };
  std::size_t count(bool Known::* what) const;

  ReplicaId self_;
  Quorums quorums_;
  std::optional<std::uint64_t> grace_ticks_;
  std::uint64_t interval_ticks_;
  std::uint64_t ticks_ = 0;
  bool has_joined_ = false;
  std::map<ReplicaId, Known> known_;  // by peer: at most n-1
};

}  // namespace breakwater
