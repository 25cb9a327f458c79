// Makes a receipt and a cluster.toml for the real verifiers, from a simulated group that uses real signatures.
#pragma once

#include "lab/sim/cluster/clients.hpp"

namespace breakwater::scenario {

// Returns the encoded receipt, or no bytes unless a weak quorum has signed the answer that the client accepted.
Bytes simulated_receipt(const sim::Group& group, const sim::Submission& submission);

// Returns a cluster.toml with the public keys of the group's first configuration. Its addresses are placeholders.
std::string simulated_cluster_file(const sim::Group& group);

}  // namespace breakwater::scenario
