// Keeps files owned by the service's user when an administrator runs a command as root.
#pragma once

#include <filesystem>

namespace breakwater {

// Gives the file `made` the same owner as `model`. Does nothing unless the caller is root. It ignores errors.
void chown_like(const std::filesystem::path& model, const std::filesystem::path& made);

// Drops root's privileges permanently, and continues as the owner of `model`, so that no symbolic link can lead the
// process to files which that user may not change. Does nothing unless the caller is root. Throws UserError.
void act_as_owner_of(const std::filesystem::path& model);

}  // namespace breakwater
