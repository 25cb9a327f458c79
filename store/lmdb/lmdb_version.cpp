#include "store/lmdb/lmdb_version.hpp"

#include <fmt/format.h>
#include <lmdb.h>

namespace breakwater {

std::optional<StoreError> lmdb_version_error() {
  int major = 0, minor = 0, patch = 0;
  mdb_version(&major, &minor, &patch);
  if (major == 0 && minor == 9) return std::nullopt;
  return StoreError::not_of_the_store(fmt::format(
      "this program has loaded LMDB {}.{}.{}, whose files it cannot read back; install LMDB 0.9, or name its "
      "directory in LD_LIBRARY_PATH",
      major, minor, patch));
}

}  // namespace breakwater
