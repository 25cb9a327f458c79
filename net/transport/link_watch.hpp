// Judges open connections by their answers (docs/design/overload.md, "Connections"). TCP cannot do that: behind a
// proxy, the proxy's kernel acknowledges every byte, whether or not the peer ever gets it.
#pragma once

#include <chrono>
#include <map>

#include "core/ids.hpp"
#include "core/replica_set.hpp"

namespace breakwater {

// Says when to ping a peer that has been silent, and when to replace its connection. It counts unanswered pings, not
// time, so a process that was suspended blames no link. Each replacement doubles the number of pings that the peer may
// leave unanswered, because a slow link may need longer for one large frame, and a new connection would begin it anew.
//
// Replicas, learners and clients all use it. No I/O; one thread.
class LinkWatch {
 public:
  using Clock = std::chrono::steady_clock;

  static constexpr std::chrono::seconds kFirstPingAfter{2}, kPingInterval{1};
  static constexpr int kFewestPings = 3, kMostPings = 24;  // unanswered, before the connection is replaced
  // The doubling is undone when a connection has answered after so long.
  static constexpr std::chrono::seconds kProvenAfter{60};

  // The longest time for which a stalled connection stays in use, if check() is called at due().
  static constexpr std::chrono::seconds kLongestStall = kFirstPingAfter + kMostPings * kPingInterval;

  // What the owner must do now.
  struct Actions {
    ReplicaSet ping;     // send these peers a frame that a correct peer always answers
    ReplicaSet replace;  // end the connections to these, and open new ones
  };

  // Notes a frame which proves that the connection to `peer` works.
  void answered(ReplicaId peer, Clock::time_point now);

  // `open` has the peers whose connections are open. Call it at due(), and when a connection has opened.
  Actions check(const ReplicaSet& open, Clock::time_point now);
  Clock::time_point due() const { return due_; }

 private:
  struct Link {
    Clock::time_point next_ping, replaced_at;
    int unanswered = 0, allowed = kFewestPings;
  };

  std::map<ReplicaId, Link> links_;
  ReplicaSet open_;  // at the last check()
  Clock::time_point due_ = Clock::time_point::max();
};

}  // namespace breakwater
