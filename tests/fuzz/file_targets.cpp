// Fuzz targets for files: a store file, page by page, and a checkpoint file.
#include <algorithm>

#include "audit/export/export_file.hpp"
#include "core/assert.hpp"
#include "crypto/hash/digest.hpp"
#include "store/lmdb/lmdb_check.hpp"
#include "tests/fuzz/targets.hpp"

namespace breakwater::fuzz {

bool store_file(ByteView bytes) {
  const FileCheck check = check_file(bytes);
  BW_ASSERT(check.sound() == check.problems().empty());
  Writer said;
  encode(said, check);
  Reader in(said.bytes());
  const FileCheck heard = decode_file_check(in);
  BW_ASSERT(in.finished() && heard.fault == check.fault && heard.problems() == check.problems());
  return check.sound();
}

// Adds the matching checksum, which no mutation would find.
bool checkpoint_file(ByteView bytes) {
  const Bytes file = Writer().raw(bytes).fixed(hash("checkpoint file", bytes)).take();
  const auto decoded = audit::decode_export(file);
  if (decoded) BW_ASSERT(audit::encode(*decoded) == file);
  return decoded.has_value();
}

}  // namespace breakwater::fuzz
