// Fault injection: cuts, slows and heals the links between running replicas.
#pragma once

#include <set>

#include "net/codec/codec.hpp"
#include "sdk/config/cluster_dir.hpp"

namespace breakwater {

// Gives this fault to every link between a replica of `one` and a replica of `other`, in both directions. Other links
// stay as they are. Waits up to `timeout` for the running replicas to confirm, and returns those that did not. Needs an
// operator's key and a cluster with fault injection. Throws UserError.
// On either side, kAllClients stands for the clients.
inline constexpr ReplicaId kAllClients{UINT32_MAX};
std::set<ReplicaId> set_links(const ClusterDir& cluster, const std::set<ReplicaId>& one,
                              const std::set<ReplicaId>& other, LinkFault fault, std::chrono::milliseconds timeout);
// The same for all links, those of clients included.
std::set<ReplicaId> set_links(const ClusterDir& cluster, LinkFault fault, std::chrono::milliseconds timeout);

}  // namespace breakwater
