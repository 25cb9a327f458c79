// Records every call that changes or syncs a store's files, from LMDB or from our code, and makes it fail on demand.
// This program's pwrite(), writev(), fdatasync(), fsync() and posix_fallocate() override the C library's, in liblmdb
// too.
#pragma once

#include <cstdint>
#include <functional>
#include <vector>

namespace breakwater::disk_tests {

struct DiskCall {
  enum class Kind : std::uint8_t { write, sync, allocate } kind;
  std::uint64_t offset = 0, length = 0;
  std::vector<std::uint8_t> data;  // the bytes of a write
  bool is_synced = false;          // a write through O_DSYNC: on the disk when it returns
  bool is_in_log = false;          // otherwise in data.mdb
};

// Called before each disk call. Returns 0 to allow the call, or an errno to fail it without any effect. If null, every
// call is allowed. One thread.
extern std::function<int(DiskCall call)> on_disk_call;

}  // namespace breakwater::disk_tests
