// Exports a store as a portable file, and fills a learner's store from one. Every function throws UserError.
#pragma once

#include <chrono>
#include <ostream>

#include "sdk/audit/export/export_file.hpp"
#include "sdk/config/cluster_dir.hpp"

namespace breakwater {

struct VerifiedExports {
  Chain chain;  // the cluster's, with the later reconfigurations that the files prove
  std::map<std::string, audit::ExportFile> files;  // by path
};
VerifiedExports read_exports(const std::vector<std::string>& paths, const ClusterDir& cluster,
                             audit::Uncertified uncertified);

// Writes a verified file into the empty store of a stopped replica, as audit::fill() does. No store may be open in this
// process.
void fill_store(const ClusterDir& cluster, ReplicaId id, const audit::ExportFile& file, bool votes);

// `path` must be new. If the replica runs, this waits up to half of `timeout` for the certificate of its checkpoint.
audit::ExportFile export_store(const ClusterDir& cluster, std::uint32_t replica, const std::string& path,
                               std::chrono::milliseconds timeout);

// Fills the empty store of a stopped replica that has no key of a present member. `advice` gets lines for the operator.
// A process of root belongs to the cluster's owner afterwards.
audit::ExportFile import_checkpoint(const std::filesystem::path& dir, std::uint32_t replica, const std::string& path,
                                    std::ostream& advice);

}  // namespace breakwater
