// Formats a set of replica ids for messages. It adds the noun, because a bare "0" would read as "none".
#pragma once

#include <set>
#include <string>

#include "breakwater/types.hpp"

namespace breakwater {

// Returns "nobody", "replica 0" or "replicas 0, 1".
inline std::string named_replicas(const std::set<ReplicaId>& ids) {
  if (ids.empty()) return "nobody";
  std::string text = ids.size() == 1 ? "replica" : "replicas";
  for (const ReplicaId id : ids) text.append(id == *ids.begin() ? " " : ", ").append(std::to_string(id.value));
  return text;
}

}  // namespace breakwater
