// The audit of all stores of a harbor that are on this machine.
#pragma once

#include "audit/audit.hpp"
#include "harbor/harbor.hpp"

namespace breakwater {

// Reads while the replicas run. The store of a replica that does not run is checked first, by a process apart
// (node/store_guard.hpp), since it may be damaged in any way; what is wrong with one store is a finding about it, and
// keeps nobody from the others. `progress` is called as by audit::examine(). Throws UserError when there is no store at
// all. No store may be open in this process.
audit::Report audit_stores(const Harbor& harbor, const std::function<void(ReplicaId, SequenceNumber)>& progress);

}  // namespace breakwater
