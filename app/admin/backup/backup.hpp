// Saves a checkpoint as a portable file, and restores a replica from one. Every function throws UserError.
#pragma once

#include <chrono>
#include <ostream>
#include <set>

#include "replica/audit/checkpoint_file.hpp"
#include "sdk/config/cluster_dir.hpp"

namespace breakwater {

Bytes read_checkpoint_bytes(const std::string& path);
// The cluster's chain may be older or newer than the file.
audit::CheckpointFile verified_checkpoint(const std::string& path, ByteView bytes, const ClusterDir& cluster);
// Both steps at once.
audit::CheckpointFile read_verified_checkpoint(const std::string& path, const ClusterDir& cluster);

// The functions up to fill_store() need a verified file.
// Returns the clients in the file's state, including those that were revoked.
Clients clients_in(const audit::CheckpointFile& file, const ClusterDir& cluster);
struct RestoreAuthority {
  Clients operators;           // of the checkpoint
  std::set<ClientId> trusted;  // those of them that were not revoked since, as far as cluster.toml knows
  std::uint32_t signers;       // how many must sign a restore
  std::uint32_t afterwards;    // operators_needed of the restored group; never more than `signers`
};
// The latest operators_needed counts, as far as the checkpoint has trusted operators for it.
RestoreAuthority restore_authority_of(const audit::CheckpointFile& file, const ClusterDir& cluster);
// Covers all that a host takes on trust from a cluster.toml. Honest signers of one restore get the same.
std::string fingerprint(const ClusterConfig& config);
// Says which keys can restore the file: "1 of these operators: NAME (fingerprint ...), ...".
std::string describe_restore_signers(const audit::CheckpointFile& file, const ClusterDir& cluster);
// Writes a line if cluster.toml knows of a change of operators that came after the checkpoint.
void warn_of_later_operators(const audit::CheckpointFile& file, const ClusterDir& cluster, std::ostream& advice);
// Makes the empty store of a stopped replica a learner's. It checks neither the replica's key nor a restore's
// signatures.
// No store may be open in this process.
void fill_store(const ClusterDir& cluster, ReplicaId id, const audit::CheckpointFile& file);

// `path` must be new. If the replica runs, this waits up to `timeout` until its checkpoint is the certified one.
// `advice` gets a line if the file may lack decided slots, and one if it lacks a change of operators.
audit::CheckpointFile export_checkpoint(const ClusterDir& cluster, std::uint32_t replica, const std::string& path,
                                        std::chrono::milliseconds timeout, std::ostream& advice);

// Fills the empty store of a stopped replica that has no key of a present member. `advice` gets lines for the operator.
// A process of root belongs to the cluster's owner afterwards.
audit::CheckpointFile import_checkpoint(const std::filesystem::path& dir, std::uint32_t replica,
                                        const std::string& path, std::ostream& advice);

}  // namespace breakwater
