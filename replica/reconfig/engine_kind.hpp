// The engines a cluster may run, and what a reader of cluster.toml must know of each. What a replica process does
// differently for each is in app/node/engines/engine_adapter.hpp.
#pragma once

#include <algorithm>
#include <string>
#include <string_view>

#include "core/assert.hpp"
#include "core/engine/replica_role.hpp"
#include "core/quorum.hpp"

namespace breakwater {

struct EngineKind {
  std::string_view name;  // as cluster.toml writes it
  std::uint32_t min_replicas;
  std::uint32_t default_replicas;
  std::string_view sizes;  // says in words how many replicas survive how many faults
  Quorums (*quorums)(std::uint32_t n);
  // What f replicas may do, as in "1 of 4 may ...".
  std::string_view may;
  // The roles of working replicas: the one that orders requests, and the others.
  ReplicaRole leading_role;
  ReplicaRole following_role;
  // If true, nothing is decided until a leader is elected. If false, a quorum replaces a missing primary as soon as a
  // request arrives.
  bool needs_a_leader;
  bool signs;  // its members sign their votes and replies, and clients sign their requests
};

inline constexpr EngineKind kEngineKinds[] = {
    {"pbft", 4, 4, "3f+1 survive f liars", Quorums::byzantine, "may lie or crash", ReplicaRole::primary,
     ReplicaRole::backup, false, true},
    {"raft", 3, 3, "2f+1 survive f crashes", Quorums::crash, "may crash; none may lie", ReplicaRole::leader,
     ReplicaRole::follower, true, false},
};
inline constexpr std::uint32_t kMaxReplicas = Quorums::kIdLimit;

// Null for a name that no engine has.
constexpr const EngineKind* engine_kind(std::string_view name) {
  for (const EngineKind& kind : kEngineKinds) {
    if (kind.name == name) return &kind;
  }
  return nullptr;
}

// The row whose member `engine` is `name`, in a table with one row for each engine. The caller guarantees that an
// engine has this name.
template <class Row>
const Row& row_of_engine(const Row (&rows)[std::size(kEngineKinds)], std::string_view name) {
  const Row* const row = std::ranges::find(rows, name, &Row::engine);
  BW_ASSERT(row != std::end(rows));
  return *row;
}

// "pbft or raft", each in quotes: for error messages.
std::string engine_names();

// "1 of 3 may crash; none may lie".
std::string survives(const EngineKind& kind, const Quorums& quorums);

}  // namespace breakwater
