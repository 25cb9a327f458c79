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
  std::uint64_t members;  // a bit per id
  ReplicaId first;        // leads first

  // These two give the ids 0 to n-1, and replica 0 leads first.
  static Quorums byzantine(std::uint32_t n);
  // Crash faults only: any two majorities overlap, and every answer is trusted.
  static Quorums crash(std::uint32_t n);
  // The same sizes with other members. The caller guarantees n ids, and that `leads_first` is one of them.
  Quorums among(const std::set<ReplicaId>& ids, ReplicaId leads_first) const;

  bool has(ReplicaId id) const { return id.value < kIdLimit && (members >> id.value & 1) != 0; }
  std::vector<ReplicaId> ids() const;  // ascending
  // The members take turns in ascending cyclic order. Turn 0 belongs to `first`.
  ReplicaId in_turn(std::uint64_t turn) const;
  // The index in ids(). The caller guarantees a member.
  std::uint32_t index_of(ReplicaId id) const;
  // Any so many correct members can decide. An engine that tolerates no fault may depend on each member. The lab's
  // three PBFT replicas do not: they tolerate no liar, but a crash.
  std::uint32_t live_quorum() const { return f == 0 && weak == 1 ? n : quorum; }
  // How many matching replies a client waits for.
  std::uint32_t replies_needed() const;
};

}  // namespace breakwater
