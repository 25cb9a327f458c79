// Detects twins: two processes that use one member's key at once, as after a directory was copied. Only monitoring uses
// it. Nothing here is signed, so it convicts nobody. See docs/design/recovery.md, "Two processes with one key".
//
// Each process draws a random identity when it starts, and names it in its pings, their answers and its status reports.
// A replica reports a peer as twinned if two of that peer's processes both ran two seconds after both had first been
// heard, and still did a few seconds ago. A verdict believes f+1 such reports. A replica that hears the claim from f+1
// peers repeats it about itself, so that `health` sees it on that host.
//
// - Liars cannot mark a correct member. A ping counts only against the key of its connection, and one of f+1 peers is
//   correct.
// - A restart does not count. Frames of the old process may arrive long after the new one has begun. So a replica dates
//   each ping by the sender's steady clock, which it relates to its own by the fastest ping of that process. By those
//   dates, the old process ended before the new one was heard. The dates are two seconds too late only if every ping of
//   the old process took that long, or if a ping was held up for minutes, because the estimate allows for clocks whose
//   rates differ by 1 %. Wall clocks play no part.
// - It is no conviction. Nothing is signed or stored, and the claim ends a few seconds after one of the processes.
#pragma once

#include <chrono>
#include <map>
#include <set>
#include <vector>

#include "core/quorum.hpp"
#include "net/codec/hint.hpp"

namespace breakwater {

// Each echo names the process that sent it. Two processes are twins if both went on sending for kMinOverlap after both
// had been heard. It counts when an echo was sent, not when it arrived, so late frames from before a restart add
// nothing. A peer can cause only a claim about itself. For one configuration. Memory is bounded. No I/O; one thread.
class TwinDetector {
 public:
  using Clock = std::chrono::steady_clock;
  static constexpr std::chrono::seconds kMinOverlap{2};

  TwinDetector() = default;
  // A correct peer sends this replica an echo in each `echo_period`.
  TwinDetector(ReplicaId self, const Quorums& quorums, Clock::duration echo_period);

  void heard(ReplicaId peer, const Echo& echo, Clock::time_point now);

  // Whether two processes of `peer` have run at once, and both still did a few seconds ago.
  bool sees_twins(ReplicaId peer, Clock::time_point now) const;
  // The peers for which sees_twins() holds, and this replica if f+1 peers say so about it.
  std::set<ReplicaId> twinned(Clock::time_point now) const;

 private:
  // All time points are on this replica's clock.
  struct Process {
    std::uint64_t identity = 0;
    Clock::time_point first_heard;
    Clock::time_point ran_at = {};     // the latest time at which it is known to have run
    std::uint64_t last_ping_us = 0;    // on the process's own clock; 0 before its first ping
    Clock::time_point pinged_at = {};  // when it sent that ping

    void note_ping(std::uint64_t sent_us, Clock::time_point now);
    void note_answer(std::uint64_t asked_us, Clock::time_point now);
  };
  struct Peer {
    std::vector<Process> processes;
    Clock::time_point accuses_until;  // it has said that this replica has a twin
  };

  ReplicaId self_;
  Quorums quorums_;
  Clock::duration lasts_{};  // how long a claim outlives the echo that supports it
  std::map<ReplicaId, Peer> peers_;
};

}  // namespace breakwater
