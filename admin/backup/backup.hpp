// Reads exports, and fills a store from one. Every function throws UserError.
#pragma once

#include <ostream>

#include "audit/export/export_file.hpp"
#include "sdk/config/cluster_dir.hpp"

namespace breakwater {

// Refuses a benchmark's group that runs without its safeguards.
void expect_secure(const ClusterConfig& config);

struct VerifiedExports {
  Chain chain;  // the cluster's, with the later reconfigurations that the files prove
  std::map<std::string, audit::ExportFile> files;  // by path
};
// It also refuses a file whose slots ran under other settings than those of `cluster`. Beside the file of another
// replica, that of a convicted member loses the claims that nothing proves: `settings`, `last_root` and `group_slot`.
VerifiedExports read_exports(const std::vector<std::string>& paths, const ClusterDir& cluster,
                             audit::Uncertified uncertified);

// Writes a verified file into the empty store of a stopped replica, as audit::fill() does. No store may be open in this
// process.
void fill_store(const ClusterDir& cluster, ReplicaId id, const audit::ExportFile& file, bool votes);

// Fills the empty store of a stopped replica that has no key of a present member. `advice` gets lines for the operator.
// A process of root belongs to the cluster's owner afterwards.
audit::ExportFile import_checkpoint(const std::filesystem::path& dir, std::uint32_t replica, const std::string& path,
                                    std::ostream& advice);

}  // namespace breakwater
