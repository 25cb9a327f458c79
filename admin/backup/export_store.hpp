// Exports the store of a replica, gateway or feed to a portable file. The store may be in use, or damaged.
#pragma once

#include <chrono>

#include "audit/export/export_file.hpp"
#include "node/program.hpp"
#include "sdk/config/cluster_dir.hpp"

namespace breakwater {

// Which store to export. If neither field is set: of the local gateways' and feeds' stores, the one furthest ahead.
struct ExportSource {
  std::optional<std::uint32_t> replica;  // the store's owner; optional if `directory` is set
  std::optional<std::string> directory;  // the store's directory, if not in its usual place
};

struct WrittenExport {
  audit::ExportFile file;
  std::filesystem::path store;                    // the store that was exported
  std::vector<std::filesystem::path> unreadable;  // unreadable stores, which may have later slots
};

// Writes the new file `path`. If the replica runs, this waits up to half of `timeout` for its checkpoint's certificate.
// `program` executes the slots after that checkpoint. It forks, so no store may be open. Throws UserError.
WrittenExport export_store(const ClusterDir& cluster, const ExportSource& source, const std::string& path,
                           const Program& program, std::chrono::milliseconds timeout);

}  // namespace breakwater
