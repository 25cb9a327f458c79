// Checks the LMDB library that this process has loaded. It may differ from the one that the program was built with.
#pragma once

#include <optional>

#include "store/disk.hpp"

namespace breakwater {

// Returns an error unless the library is LMDB 0.9. Another version may write files that store/lmdb/lmdb_pages.hpp
// cannot read, so a replica would refuse its own store at the next start.
std::optional<StoreError> lmdb_version_error();

}  // namespace breakwater
