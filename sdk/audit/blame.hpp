// Finds the replicas that broke agreement, separately for each conflict.
#pragma once

#include "sdk/audit/audit.hpp"

namespace breakwater::audit {

// Names the guilty replicas of each conflict, using everything that the stores hold about it, and adds the evidence to
// `signatures`. An unrelated conviction does not make a replica guilty of this conflict. Returns the number of stored
// new-views that it read. The conflicts must all lie in the configuration of `group`.
std::uint64_t blame(const SignedGroup& group, const std::vector<const Store*>& stores, std::span<Conflict> conflicts,
                    Signatures& signatures);

// True if each conflict has at least `enough` guilty replicas. Conflicts in consecutive slots count as one.
bool is_accounted_for(std::span<const Conflict> conflicts, std::size_t enough);

}  // namespace breakwater::audit
