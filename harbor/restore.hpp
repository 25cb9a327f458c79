// Restores a group after a disaster: operators begin a new configuration from a checkpoint, on their own authority.
#pragma once

#include <ostream>

#include "harbor/wishes.hpp"

namespace breakwater {

// Adds the signature of the operator `as`. With enough signatures, it gives up the present configuration: it changes
// cluster.toml, and fills the stores of the members that sent no request. Throws NotDone or UserError; after that, the
// same command goes on. It takes the HarborLock.
Border restore_group(const std::filesystem::path& dir, const std::string& checkpoint_file, const Wishes& wishes,
                     const std::string& as, std::ostream& advice);

}  // namespace breakwater
