// Writes a store as a portable file: that of a replica, a gateway or a feed, running or not, sound or damaged.
#pragma once

#include <chrono>

#include "audit/export/export_file.hpp"
#include "node/program.hpp"
#include "sdk/config/cluster_dir.hpp"

namespace breakwater {

// Without either, the store is that of the gateway or feed in the cluster directory that has come furthest.
struct ExportSource {
  std::optional<std::uint32_t> replica;  // whose store it is; `directory` does not need it
  std::optional<std::string> directory;  // where it is, if not in its usual place
};

struct WrittenExport {
  audit::ExportFile file;
  std::filesystem::path store;                    // from which it was read
  std::vector<std::filesystem::path> unreadable;  // copies that were not chosen, but may have come further
};

// `path` must be new. If the replica runs, this waits up to half of `timeout` for the certificate of its checkpoint.
// `program` executes the slots after that checkpoint. It forks, so no store may be open. Throws UserError.
WrittenExport export_store(const ClusterDir& cluster, const ExportSource& source, const std::string& path,
                           const Program& program, std::chrono::milliseconds timeout);

}  // namespace breakwater
