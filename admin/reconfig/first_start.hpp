// Prepares an empty or new directory for `replica --first-start`: keys, store, and a request to join.
// docs/design/recovery.md, "Restarts and lost stores", says why it is safe to repeat or interrupt.
//
// What a first start finds, and what it then does:
//
// - no key, and no store or a blank one: It makes both. No `cluster.toml`, however old, names the new key, so an
//   operator must admit it.
// - a key without a store: It changes nothing, and waits.
// - a used store without a key: It keeps the store. A former member asks to join with a new key; a member exits.
// - a key and a store: It runs on them. If the store is blank and a running group has never had that founder's key, it
//   replaces both, and asks to join.
//
// At each start, it adds the later configurations of `--cluster-file` to its own `cluster.toml`. If that file is of
// another group, a replica that was never admitted moves its files to `other-group-*`, and begins again. A member stays
// in its group, and logs a warning. It also warns if `--host` is not the address that the group has for it.
#pragma once

#include "node/replica_process.hpp"

namespace breakwater {

struct FirstStartOptions {
  std::string host;          // HOST:PORT; if empty, the member's address in cluster.toml
  std::string cluster_file;  // the published cluster.toml to copy from; may be empty, missing or out of date
  std::string request_file;  // if empty, replica-N.request in the cluster directory
};

// Makes a key, a store and a request if the directory needs them. Returns when the replica can run, as a member or as a
// learner that waits to be admitted. Answers `health` meanwhile. Logs each option that the directory overrides.
// Throws UserError.
void prepare_first_start(const ReplicaOptions& replica, const FirstStartOptions& options);

}  // namespace breakwater
