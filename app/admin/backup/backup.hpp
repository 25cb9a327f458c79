// Saves a checkpoint as a portable file, and fills a learner's store from one. Every function throws UserError.
#pragma once

#include <chrono>
#include <ostream>

#include "replica/audit/checkpoint_file.hpp"
#include "sdk/config/cluster_dir.hpp"

namespace breakwater {

Bytes read_checkpoint_bytes(const std::string& path);
// The cluster's chain may be older or newer than the file.
audit::CheckpointFile verified_checkpoint(const std::string& path, ByteView bytes, const ClusterDir& cluster);
// Both steps at once.
audit::CheckpointFile read_verified_checkpoint(const std::string& path, const ClusterDir& cluster);

// Writes a verified file into the empty store of a stopped replica, as audit::fill() does. No store may be open in this
// process.
void fill_store(const ClusterDir& cluster, ReplicaId id, const audit::CheckpointFile& file, bool votes);

// `path` must be new. If the replica runs, this waits up to `timeout` until its checkpoint is the certified one.
// `advice` gets a line if the file may lack decided slots.
audit::CheckpointFile export_checkpoint(const ClusterDir& cluster, std::uint32_t replica, const std::string& path,
                                        std::chrono::milliseconds timeout, std::ostream& advice);

// Fills the empty store of a stopped replica that has no key of a present member. `advice` gets lines for the operator.
// A process of root belongs to the cluster's owner afterwards.
audit::CheckpointFile import_checkpoint(const std::filesystem::path& dir, std::uint32_t replica,
                                        const std::string& path, std::ostream& advice);

}  // namespace breakwater
