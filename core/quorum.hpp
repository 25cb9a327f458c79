// The members of a group, and quorum arithmetic.
#pragma once

#include <cstdint>
#include <set>
#include <vector>

#include "core/ids.hpp"

namespace breakwater {

// Byzantine: n >= 4 replicas, of which f may lie. `quorum` is ceil((n+f+1)/2): any two quorums share a correct replica.
// It is 2f+1 only when n = 3f+1 (OSDI '99, section 4). `weak` quorums hold one correct replica.
struct Quorums {
  static constexpr std::uint32_t kIdLimit = 64;  // every replica id is below it

  std::uint32_t n;
  std::uint32_t f;
  std::uint32_t quorum;
  std::uint32_t weak;
  std::uint64_t members;  // bit i is set if replica i is a member
  ReplicaId first;        // the member that leads in the first view

  // These two make a group with the ids 0 to n-1, in which replica 0 leads first.
  static Quorums byzantine(std::uint32_t n);
  // Crash faults only: any two majorities overlap, and every answer is trusted.
  static Quorums crash(std::uint32_t n);
  // Returns these quorum sizes for other ids. The caller guarantees n ids, and that `leads_first` is one of them.
  Quorums among(const std::set<ReplicaId>& ids, ReplicaId leads_first) const;

  bool has(ReplicaId id) const { return id.value < kIdLimit && (members >> id.value & 1) != 0; }
  std::vector<ReplicaId> ids() const;  // ascending
  // Returns the member that leads in this turn. Turn 0 belongs to `first`, and the others follow in cyclic id order.
  ReplicaId in_turn(std::uint64_t turn) const;
  // Returns the position of `id` in ids(). The caller guarantees that `id` is a member.
  std::uint32_t index_of(ReplicaId id) const;
  // How many correct members are enough for progress. An engine that tolerates no fault may need every member. The
  // lab's group of three PBFT replicas is an exception: it tolerates no Byzantine fault, but does survive a crash.
  std::uint32_t live_quorum() const { return f == 0 && weak == 1 ? n : quorum; }
  // How many matching replies a client waits for.
  std::uint32_t replies_needed() const;
};

}  // namespace breakwater
