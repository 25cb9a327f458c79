// Runs the audit on all stores of a cluster that are on this machine, and writes the evidence that it finds.
#pragma once

#include "audit/audit.hpp"
#include "node/program.hpp"
#include "sdk/config/cluster_dir.hpp"

namespace breakwater {

// Audits the stores, also while the replicas run. A stopped replica's store may be damaged in any way, so a child
// process checks it first (replica/repair/store_guard.hpp). A problem in one store becomes a finding, and the audit
// goes on. With a service of one's own, it also asks the replicas that run on this machine for their states. For
// `progress`, see audit::run_audit(). Throws UserError if there is no store. No store may be open in this process.
audit::Report audit_stores(const ClusterDir& cluster, const audit::OnProgress& progress,
                           const Program& program = this_program());

struct EvidenceFile {
  const EvidenceSummary& evidence;
  std::filesystem::path file;
};

// Writes files such as <cluster>/evidence/replica-0-conflicting_pre_prepares-v0-s20-<hash>.bwe. The hash separates two
// contradictions of the same kind, view and slot. Evidence from a later configuration carries its reconfigurations. The
// result refers to `report`. Throws if a file cannot be written.
std::vector<EvidenceFile> write_evidence(const ClusterDir& cluster, const audit::Report& report);

}  // namespace breakwater
