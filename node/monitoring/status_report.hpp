// Builds the report with which a replica answers a status query.
#pragma once

#include "node/node_parts.hpp"

namespace breakwater {

// A cheap report with only the replica's role, its progress, the peers that it suspects, and what it waits for.
StatusReport make_brief_report(const NodeParts& parts);

// The full report. Its state digest costs a Merkle update, and is zero unless requested. Call on the replica's thread.
StatusReport make_status_report(const NodeParts& parts, bool with_state_digest);

}  // namespace breakwater
