// Refuses an LMDB library whose files this program cannot read back.
#pragma once

#include "sdk/config/user_error.hpp"
#include "store/lmdb/lmdb_files.hpp"

namespace breakwater {

// Throws UserError. Opening a store makes the same check, but by then a command may have made or erased keys.
inline void expect_supported_lmdb() {
  if (const auto error = lmdb_version_error()) throw UserError(error->message);
}

}  // namespace breakwater
