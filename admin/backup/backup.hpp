// Reads and verifies export files, and imports one into a replica's empty store. Every function throws UserError.
#pragma once

#include <ostream>

#include "audit/export/export_file.hpp"
#include "sdk/config/cluster_dir.hpp"

namespace breakwater {

// Refuses a benchmark group that skips signatures or syncs.
void expect_secure(const ClusterConfig& config);

struct VerifiedExports {
  Chain chain;  // the cluster's, with the later reconfigurations that the files prove
  std::map<std::string, audit::ExportFile> files;  // by path
};
// Reads and verifies the files. Refuses one whose slots ran under other settings than those of `cluster`. It ignores a
// convicted member's unproven claims (`settings`, `last_root`, `group_slot`) if an unconvicted one's file is given too.
VerifiedExports read_exports(const std::vector<std::string>& paths, const ClusterDir& cluster,
                             audit::Uncertified uncertified);

// Writes a verified file into a stopped replica's empty store (audit::fill). No store may be open in this process.
void fill_store(const ClusterDir& cluster, ReplicaId id, const audit::ExportFile& file, bool votes);

// Fills the empty store of a stopped replica, which must not hold a current member's key. Writes notes for the operator
// to `advice`. If the process runs as root, it continues as the owner of the cluster directory.
audit::ExportFile import_checkpoint(const std::filesystem::path& dir, std::uint32_t replica, const std::string& path,
                                    std::ostream& advice);

}  // namespace breakwater
