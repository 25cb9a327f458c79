// One replica process: what `breakwater replica` runs.
#pragma once

#include <filesystem>
#include <optional>
#include <string>

#include "app/node/os/clocks.hpp"
#include "app/node/program.hpp"
#include "sdk/config/cluster_config.hpp"

namespace breakwater {

struct ReplicaOptions {
  std::filesystem::path cluster;  // holds cluster.toml and replica-N/
  ReplicaId id;
  std::optional<std::string> byzantine;  // "STRATEGY[:key=value,...]"
  Clocks clocks;
  Program program = this_program();
  std::optional<SecretKeys> reader = {};  // the keys of a client that may read; set for a learner that is not a member
  // Fault injection: a scenario controls this process. It does nothing until an operator has sent it the rules, it
  // takes part with an empty store without asking, and it ends with the thread that started it.
  bool is_controlled = false;
  bool logs_json = false;  // whatever log_format says
};

// Runs until SIGTERM or SIGINT; logs to stderr. Returns the exit code: 0 after a clean stop. Errors of the environment
// (configuration, keys, foreign store, port in use) come back as one line; a durability failure while running
// stops the process with a clear last log line and exit code 2. The caller has called crypto_init().
std::expected<int, ConfigError> run_replica(const ReplicaOptions& options);

}  // namespace breakwater
