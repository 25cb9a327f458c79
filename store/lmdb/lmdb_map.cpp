#include "store/lmdb/lmdb_map.hpp"

namespace breakwater {

namespace {
LostMap* lost_map_of(MDB_env* env) { return static_cast<LostMap*>(mdb_env_get_userctx(env)); }
}  // namespace

int map_status(MDB_env* env) {
  const LostMap* const lost = lost_map_of(env);
  return lost == nullptr ? 0 : lost->status;
}

int resize_map(MDB_env* env, std::size_t bytes) {
  LostMap& lost = *lost_map_of(env);
  if (lost.status != 0) return lost.status;
  lost.info = map_info(env);
  lost.stat = map_stat(env);
  return lost.status = mdb_env_set_mapsize(env, bytes);
}

MDB_envinfo map_info(MDB_env* env) {
  if (map_status(env) != 0) return lost_map_of(env)->info;
  MDB_envinfo info{};
  mdb_env_info(env, &info);
  return info;
}

MDB_stat map_stat(MDB_env* env) {
  if (map_status(env) != 0) return lost_map_of(env)->stat;
  MDB_stat stat{};
  mdb_env_stat(env, &stat);
  return stat;
}

}  // namespace breakwater
