// Administrators run commands as root; the service that works with the files is another user.
#pragma once

#include <filesystem>

namespace breakwater {

// Gives `made`, and all that lies in it, to the owner of `model`. Does nothing for anybody but root, whose files are
// his own anyway. 0, or the errno of what cannot be changed.
int give_to_owner_of(const std::filesystem::path& model, const std::filesystem::path& made);

}  // namespace breakwater
