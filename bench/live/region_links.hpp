// Gives the links of running replicas the delays of their regions.
#pragma once

#include "bench/regions.hpp"
#include "lab/live/fault_commands.hpp"

namespace breakwater {

// Returns what send_link_faults() must tell each replica. `ids` has the replica for each index of `delays`. Links delay
// by whole milliseconds, so each delay is rounded up: no message is faster than the matrix allows. All links get the
// jitter and the loss of `common`.
std::map<ReplicaId, SetLinkFaults> region_links(const std::vector<ReplicaId>& ids, const bench::Delays& delays,
                                                LinkFault common = {});

}  // namespace breakwater
