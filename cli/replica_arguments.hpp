// Reads the arguments that name a replica: ID=STRATEGY for a Byzantine one, and "primary" for the one that leads.
#pragma once

#include <chrono>
#include <optional>
#include <string>

#include "sdk/config/cluster_dir.hpp"

namespace breakwater::cli {

inline constexpr std::string_view kByzantineForm = "ID=STRATEGY[:key=value,...]";

// The two parts of ID=STRATEGY, unchecked. `replica` is empty if the text has no "ID=".
struct ByzantineWords {
  std::string replica, strategy;
};
ByzantineWords split_byzantine(const std::string& text);

struct ByzantineReplica {
  ReplicaId id;
  std::string strategy;  // not checked
};
// Reads a value of --byzantine. Throws UserError.
ByzantineReplica parse_byzantine(const std::string& text);

// Reads an id, or "primary" or "leader", for which it asks the running group. Returns nothing for any other word.
// Throws UserError if nobody leads.
std::optional<ReplicaId> find_replica(const ClusterDir& cluster, const std::string& word,
                                      std::chrono::milliseconds timeout);

}  // namespace breakwater::cli
