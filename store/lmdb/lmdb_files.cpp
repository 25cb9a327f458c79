#include "store/lmdb/lmdb_files.hpp"

#include <sys/stat.h>

#include <cerrno>

#include "store/files/durable_file.hpp"
#include "store/lmdb/lmdb_handles.hpp"

namespace breakwater {

bool may_write_lock_file(const std::filesystem::path& directory) {
  struct stat file{};
  if (::lstat((directory / "lock.mdb").c_str(), &file) != 0) return errno == ENOENT;  // LMDB makes one
  return S_ISREG(file.st_mode) && file.st_nlink == 1 && file.st_size <= (1 << 20);
}

int create_data_file(const std::filesystem::path& directory) {
  const std::filesystem::path fresh = directory / "data.mdb.fresh";
  MDB_env* env = nullptr;
  int status = mdb_env_create(&env);
  if (status == 0) status = mdb_env_open(env, fresh.c_str(), MDB_NOSUBDIR | MDB_NOLOCK, 0600);
  if (status == 0) status = mdb_env_sync(env, 1);
  mdb_env_close(env);
  if (status != 0) return status;
  auto synced = rename_durably(fresh, directory / "data.mdb");
  if (synced) synced = sync_directory(std::filesystem::absolute(directory).parent_path());  // the directory may be new
  return synced ? 0 : synced.error();
}

std::uint64_t last_transaction(MDB_env* env) {
  MDB_envinfo info;
  mdb_env_info(env, &info);
  return info.me_last_txnid;
}

bool has_stale_lock_file(MDB_env* env) {
  const Transaction next(env, 0);
  return next.status() == 0 && mdb_txn_id(next.get()) != last_transaction(env) + 1;
}

}  // namespace breakwater
