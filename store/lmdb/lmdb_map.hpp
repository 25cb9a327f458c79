// Resizes LMDB's map, and keeps an environment harmless once that has failed. Internal to store/lmdb/.
//
// mdb_env_set_mapsize() removes the old map before it makes the new one. After a failure, the environment still points
// into the old map, and no call can mend it. Even mdb_env_info() and mdb_txn_begin() would crash.
#pragma once

#include <lmdb.h>

#include <cstddef>

namespace breakwater {

// What remains known of an environment whose map is gone. Its owner passes one to mdb_env_set_userctx().
struct LostMap {
  int status = 0;  // of the resize that failed; 0 while the map is there
  MDB_envinfo info{};
  MDB_stat stat{};
};

// Returns 0 while the map is there, and otherwise the error that all transactions must get.
int map_status(MDB_env* env);
// Returns LMDB's status. `env` must have a LostMap.
int resize_map(MDB_env* env, std::size_t bytes);

// Use these in place of mdb_env_info() and mdb_env_stat(). Without a map, they return the last values.
MDB_envinfo map_info(MDB_env* env);
MDB_stat map_stat(MDB_env* env);

}  // namespace breakwater
