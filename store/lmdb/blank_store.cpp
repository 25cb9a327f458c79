#include "store/lmdb/blank_store.hpp"

#include <fmt/format.h>
#include <sys/stat.h>

#include "store/files/durable_file.hpp"
#include "store/files/new_files.hpp"
#include "store/lmdb/lmdb_files.hpp"
#include "store/lmdb/lmdb_handles.hpp"
#include "store/memory_disk.hpp"

namespace breakwater {

namespace {

// Returns an LMDB or system error code.
int copy_into_lmdb(const Disk& from, MDB_env* env) {
  Transaction txn(env, 0);
  int status = txn.status();
  for (std::size_t t = 0; t < kTableCount && status == 0; ++t) {
    MDB_dbi table = 0;
    status = mdb_dbi_open(txn.get(), std::string(name_of(static_cast<Table>(t))).c_str(), MDB_CREATE, &table);
    static_cast<void>(from.scan(static_cast<Table>(t), {}, [&](ByteView key, ByteView value) {
      MDB_val stored_key = view_of(key), stored_value = view_of(value);
      if (status == 0) status = mdb_put(txn.get(), table, &stored_key, &stored_value, 0);
      return true;
    }));
  }
  return status == 0 ? txn.commit() : status;
}

}  // namespace

std::expected<void, StoreError> create_blank_store(const std::filesystem::path& directory, ReplicaId replica,
                                                   std::vector<Record> records) {
  if (auto error = lmdb_version_error()) return std::unexpected(std::move(*error));
  MemoryDisk content;
  if (auto made = Store::make_blank(content, replica, std::move(records)); !made) return made;
  const std::filesystem::path fresh = directory / kFreshDataFile;
  std::error_code reported_below;
  for (const auto& left : {fresh, directory / kWalFile}) std::filesystem::remove(left, reported_below);
  int status = make_directory(directory, S_IRWXU) || errno == EEXIST ? 0 : errno;
  if (status == 0 && !create_empty_file(fresh)) status = errno;
  MDB_env* env = nullptr;
  if (status == 0) status = mdb_env_create(&env);
  if (status == 0) status = mdb_env_set_maxdbs(env, kTableCount);
  if (status == 0) status = mdb_env_open(env, fresh.c_str(), MDB_NOSUBDIR | MDB_NOLOCK | MDB_NOSYNC, 0600);
  if (status == 0) status = copy_into_lmdb(content, env);
  if (status == 0) status = mdb_env_sync(env, 1);
  mdb_env_close(env);
  if (status == 0) {
    const auto renamed = rename_durably(fresh, directory / kDataFile);
    if (renamed) return {};
    status = renamed.error();
  }
  return std::unexpected(StoreError{fmt::format("{}: cannot create a store: {}; check the disk and its permissions",
                                                directory.string(), mdb_strerror(status))});
}

bool has_store_file(const std::filesystem::path& directory) {
  struct stat file{};
  return ::stat((directory / kDataFile).c_str(), &file) == 0 ? file.st_size > 0 : errno != ENOENT;
}

}  // namespace breakwater
