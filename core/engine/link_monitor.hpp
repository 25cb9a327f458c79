// Decides which closed connections suggest that a peer's process has ended (docs/design/timing.md, "Failover").
//
// Rule 2 says that no closure counts without a quorum, and rule 3 that only two closures of a flapping link count.
//
// Raft's reads use no lease, so an early vote is safe too. And the views do not keep turning:
//
// - Liars alone cannot close a link between correct replicas, and f complaints move nobody. A lying primary can end its
//   own view, as it can by resigning.
// - One flapping link gives one complaint, and a backup needs f others. Under Raft, the leader and all who hear it
//   refuse the pre-vote.
// - Liars and a flapping link together have f+1 complaints. By rule 3, each direction of the link helps them in two
//   periods, and then not while it flaps. A link that flaps more slowly helps them twice in 20 s at most, and a default
//   tenure is as long.
// - A proxy that restarts in front of the leader looks like a crash, and costs one view change. In front of another
//   replica, it closes no link to the leader but that replica's. If it carries all links, rule 2 applies. If it
//   restarts again and again, rule 3 does.
#pragma once

#include <map>

#include "core/replica_set.hpp"

namespace breakwater {

// A peer is *disconnected* from the second tick at which its link is closed. That ends when the link opens, or after
// one timeout, when the engine's own timers know as much. Two kinds of closure do not count:
// - Those of a link that flaps (flap damping, as in RFC 2439).
// - Those that leave this replica without a quorum. The fault is then probably its own, and no new leader could help.
//
// Safety never depends on it. Time is in ticks. One thread.
class LinkMonitor {
 public:
  // Only the first kMaxClosures closures of a link count, until the link has stayed open for kStableTimeouts timeouts.
  static constexpr std::uint64_t kMaxClosures = 2, kStableTimeouts = 10;

  LinkMonitor(const Quorums& quorums, std::uint64_t timeout_ticks) : quorums_(quorums), timeout_(timeout_ticks) {}

  // `closed` is Timing::closed_links. Returns whether the set of disconnected peers has changed.
  bool tick(ReplicaSet closed) {
    ++now_;
    closed &= ReplicaSet(quorums_.members);
    const bool reaches_quorum = quorums_.n - closed.count() >= quorums_.quorum;
    const ReplicaSet before = disconnected_;
    disconnected_.reset();
    if (closed.none()) return before.any();

    for (const ReplicaId id : quorums_.ids()) {
      if (!closed[id.value]) continue;
      History& link = links_[id];
      const bool is_new = link.closures == 0 || link.last_closed + 1 < now_;
      if (is_new) count_closure(link);
      if (!reaches_quorum) link.counts_until = 0;
      link.last_closed = now_;
      disconnected_[id.value] = !is_new && now_ <= link.counts_until;
    }
    return disconnected_ != before;
  }

  // The caller guarantees a member.
  bool is_disconnected(ReplicaId id) const { return disconnected_[id.value]; }

 private:
  struct History {
    std::uint64_t closures = 0;      // how often the link has closed since it was last stable
    std::uint64_t last_closed = 0;   // the last tick at which it was closed
    std::uint64_t counts_until = 0;  // the last tick at which its latest closure counts
  };

  void count_closure(History& link) const {
    if (now_ - link.last_closed > kStableTimeouts * timeout_) link.closures = 0;
    link.counts_until = ++link.closures <= kMaxClosures ? now_ + timeout_ : 0;
  }

  const Quorums quorums_;
  const std::uint64_t timeout_;
  std::uint64_t now_ = 0;
  std::map<ReplicaId, History> links_;  // of the members whose link was ever closed
  ReplicaSet disconnected_;             // at most n - quorum members
};

}  // namespace breakwater
