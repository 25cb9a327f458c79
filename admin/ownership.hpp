// Administrators run commands as root; the service that works with the files is another user.
#pragma once

#include <filesystem>

namespace breakwater {

// Gives `made` to the owner of `model`. Does nothing unless the caller is root. It ignores errors.
void chown_like(const std::filesystem::path& model, const std::filesystem::path& made);

// Drops root's privileges permanently, and continues as the owner of `model`. It can then follow no link to a place
// that this owner could not change. Does nothing unless the caller is root. Throws UserError.
void act_as_owner_of(const std::filesystem::path& model);

}  // namespace breakwater
