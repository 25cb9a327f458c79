// Prepares an empty or new directory for `replica --first-start`: keys, store, and a request to join. docs/protocol.md,
// "Restarts and lost stores", says why it is safe to repeat or interrupt.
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
