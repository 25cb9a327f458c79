// Restores a group after a disaster: its operators found a new group that begins from a snapshot (docs/protocol.md,
// "Restoring a group"). `old` is the cluster directory of the group that is given up. Each step checks everything
// before it writes, and throws UserError or GroupCommandError.
#pragma once

#include "app/admin/backup/manifest.hpp"
#include "app/admin/reconfig/change_options.hpp"

namespace breakwater {

struct RestoreFiles {
  std::string snapshot, manifest;
  std::filesystem::path into;  // the new cluster directory
};

// Writes the manifest, without signatures. The new members are those of `options.requests`. Without requests, they have
// the addresses that the other options leave, and this makes their keys and blank stores in `files.into`.
Manifest plan_restore(const ClusterDir& old, const RestoreFiles& files, const ChangeOptions& options);

// Checks the manifest against `old` and the snapshot. Unless `as` is empty, it then adds the signature of that
// operator, provided that the old group does not answer.
Manifest sign_restore(const ClusterDir& old, const RestoreFiles& files, const std::string& as);

// Fills the blank stores in `files.into`, copies the clients' directories from `old`, and writes cluster.toml last.
// Returns the new cluster. Running it again finishes an interrupted run, and never touches a store that was filled. A
// process of root belongs to the owner of `files.into` afterwards.
ClusterDir apply_restore(const ClusterDir& old, const RestoreFiles& files);

}  // namespace breakwater
