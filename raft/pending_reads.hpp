// The reads that wait at a leader (dissertation 6.4).
#pragma once

#include <deque>
#include <optional>
#include <set>
#include <vector>

#include "core/request.hpp"

namespace breakwater::raft {

inline constexpr std::size_t kMaxWaitingReads = 4096;
// Reads wait in the order of arrival, so one client could crowd out the others. Its reads beyond this limit go through
// the log, where clients take turns. The limit applies to each replica that the client asks.
inline constexpr std::size_t kMaxReadsOfClient = 8;

// A read is new until the leader begins a round of heartbeats for it. Then it waits until a majority has answered that
// round, and the leader has executed what was committed when the round began. One thread.
class PendingReads {
 public:
  struct Read {
    RequestPtr request;
    ReplicaId asked;            // the replica that the client asked, and that answers
    SequenceNumber index = {};  // the answer must reflect every slot up to here
    std::uint64_t round = 0;    // the answers to this round confirm that the leader still led after the read came
  };

  // Queues a new read. Returns false, and keeps nothing, if it would exceed one of the two limits.
  bool add(RequestPtr request, ReplicaId asked);
  bool has_new() const { return !new_.empty(); }
  // Assigns this read index and round to all new reads. The caller guarantees that `round` began after they came, and
  // that neither number is lower than in the last call since clear().
  void begin(SequenceNumber commit_index, std::uint64_t round);
  // Removes and returns the oldest read, if it may be answered now.
  std::optional<Read> take_confirmed(std::uint64_t confirmed_round, SequenceNumber executed);
  void clear();
  std::size_t size() const { return new_.size() + waiting_.size(); }

 private:
  std::vector<Read> new_;                                  // in the order of arrival; no index and no round yet
  std::deque<Read> waiting_;                               // in the same order, so indexes and rounds never decrease
  std::multiset<std::pair<ClientId, ReplicaId>> readers_;  // for each read above: its client, and the replica asked
};

}  // namespace breakwater::raft
