// Saves a checkpoint as a portable file, and restores a replica from one. Every function throws UserError.
#pragma once

#include <ostream>

#include "audit/checkpoint_file.hpp"
#include "harbor/harbor.hpp"

namespace breakwater {

audit::CheckpointFile read_verified_checkpoint(const std::string& path, const Harbor& harbor);

// The replica must be stopped, and `path` must be new. `advice` gets a line if the file may lack decided slots.
audit::CheckpointFile export_checkpoint(const Harbor& harbor, std::uint32_t replica, const std::string& path,
                                        std::ostream& advice);

// Fills the empty store of a stopped replica. `advice` gets lines that tell the operator what to watch for.
// A process of root belongs to the harbor's owner afterwards.
audit::CheckpointFile import_checkpoint(const std::filesystem::path& dir, std::uint32_t replica,
                                        const std::string& path, std::ostream& advice);

}  // namespace breakwater
