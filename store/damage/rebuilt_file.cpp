#include "store/damage/rebuilt_file.hpp"

#include <fmt/format.h>

#include <cstring>

#include "store/lmdb/lmdb_check.hpp"
#include "store/lmdb/lmdb_disk.hpp"
#include "store/lmdb/mapped_file.hpp"
#include "store/lmdb/table_walk.hpp"
#include "store/repair.hpp"
#include "store/wal/wal.hpp"

namespace breakwater {

namespace {

constexpr const char* kUnknownEnd = "it is not known which transaction was its last";

// Whether the file provably names no log, and no log is newer than the file. A damaged record may be the manifest.
bool needs_no_log(const std::filesystem::path& directory, const lmdb::PageFile& file) {
  bool may_hide_manifest = false;
  lmdb::walk_table(file, Table::meta, {}, [&](ByteView key, ByteView sealed) {
    may_hide_manifest = !as_text(key).starts_with(kFirstStateKey) && !unseal_value(Table::meta, key, sealed);
    return !may_hide_manifest;
  });
  const std::optional<StoreHead> head = head_of(file, file.newest()).value_or(std::nullopt);
  return !may_hide_manifest && head && WalFile::newest_generation(directory) <= head->transactions;
}

// Returns the records that are newer than LMDB's.
std::expected<Memtable, StoreError> logged_records(const std::filesystem::path& directory, const lmdb::PageFile& file) {
  const StoreError unknown{kUnknownEnd};
  const auto manifest = meta_value(file, file.newest(), as_bytes(kWalManifestKey));
  if (!manifest || check_meta_pages(file, last_good_transaction(directory))) return std::unexpected(unknown);
  if (!*manifest && !needs_no_log(directory, file)) return std::unexpected(unknown);
  if (!*manifest) return Memtable();

  const auto log = Wal::replay(directory, **manifest, OpenMode::read_only);
  const auto ended = log ? log->check_end() : std::unexpected(log.error());
  if (!ended) return std::unexpected(ended.error().store_is_sound ? ended.error() : unknown);
  return log->memtable();
}

// A damaged key may have any value, so only intact records say where the newer ones belong.
void visit_merged(const lmdb::PageFile& file, const Memtable& newer, Table table, const RecordVisitor& visit) {
  auto next = newer.lower_bound(ByTableAndKey::Key(table, ""));
  const auto has_next = [&] { return next != newer.end() && (*next)->table == table; };
  const auto visit_next = [&] {
    if (const Record& record = **next++; record.value) visit(record.key, *record.value);
  };
  lmdb::walk_table(file, table, {}, [&](ByteView key, ByteView sealed) {
    const auto precedes = [&] { return has_next() && as_text((*next)->key) <= as_text(key); };
    if (precedes() && unseal_value(table, key, sealed)) {
      while (precedes()) visit_next();
    }
    return newer.contains(ByTableAndKey::Key(table, as_text(key))) || visit(key, sealed);
  });
  while (has_next()) visit_next();
}

}  // namespace

std::expected<std::string, StoreError> rebuild_file(const std::filesystem::path& directory, const Repair& repair,
                                                    const std::optional<std::filesystem::path>& fresh) {
  const auto mapped = MappedFile::open(directory / kDataFile);
  if (!mapped)
    return std::unexpected(StoreError::transient(fmt::format("{}: {}", directory.string(), std::strerror(errno))));
  const auto file = lmdb::PageFile::open(mapped->bytes());
  if (!file) return std::unexpected(StoreError{kUnknownEnd});
  auto newer = repair.damage.empty() ? logged_records(directory, *file) : repair.memory;
  if (!newer) return std::unexpected(newer.error());
  newer->insert(erased_manifest());

  const Remains remains = std::bind_front(visit_merged, std::cref(*file), std::cref(*newer));
  if (auto checked = repair.rebuild(remains, nullptr); !checked || !fresh) return checked;

  const auto disk = LmdbDisk::open(*fresh, OpenMode::read_write);
  auto outcome = disk ? repair.rebuild(remains, disk->get()) : std::unexpected(disk.error());
  if (outcome) return outcome;
  return std::unexpected(StoreError::transient(fmt::format("{} is damaged, and its repair needs room for a copy: {}",
                                                           directory.string(), outcome.error().message)));
}

}  // namespace breakwater
