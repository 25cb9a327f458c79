#include "store/damage/raw_store.hpp"

#include "core/mutant.hpp"
#include "store/lmdb/lmdb_files.hpp"
#include "store/lmdb/salvage.hpp"
#include "store/lmdb/tree_walker.hpp"
#include "store/wal/wal.hpp"

namespace breakwater {

std::expected<RawStore, StoreError> RawStore::read(const std::filesystem::path& data,
                                                   const std::filesystem::path& directory, const Volume& volume,
                                                   const std::optional<FoundDamage>& found) {
  auto file = MappedFile::open(data);
  if (!file) return std::unexpected(failed_call(data, "read"));
  RawStore store(std::move(*file));
  if (found) {
    store.large_.emplace();
    for (const RecordPtr& record : found->memory) {
      const bool is_whole = !record->value || unseal_value(record->table, record->key, *record->value);
      (is_whole ? store.newer_ : *store.large_).insert(record);
    }
  } else if (store.pages_) {
    if (const auto read = store.read_log(directory, volume); !read) return std::unexpected(read.error());
  }
  store.newer_.insert(erased_manifest());

  const std::optional<std::string> fault = found ? found->what : store.check_.fault;
  store.check_ = check_file(store.file_.bytes(), last_good_transaction(directory), store.newer_);
  // The head in a replica's memory is the last one, whatever the meta pages say.
  if (found ? !store.pages_ : !store.check_.is_end_known) store.refusal_ = Refused::unknown_end;
  else if (fault) store.check_.fault = fault;

  if (store.refusal_ == Refused::old_copy && mutant(Mutant::old_copy_rebuilt) &&
      !check_file(store.file_.bytes()).sound())
    store.refusal_.reset();
  return store;
}

// A log that LMDB does not name must be needless, as a crash may leave it. Each flush adds a transaction to LMDB, so
// the log's generation never exceeds LMDB's count. If it does, data.mdb is an old copy.
std::expected<void, StoreError> RawStore::read_log(const std::filesystem::path& directory, const Volume& volume) {
  const auto refuse = [this](Refused why, std::string fault) {
    refusal_ = why;
    check_.fault = std::move(fault);
    return std::expected<void, StoreError>();
  };
  const auto manifest = meta_value(*pages_, pages_->newest(), as_bytes(kWalManifestKey));
  if (!manifest) return refuse(Refused::unknown_end, manifest.error());
  if (!*manifest) {
    const auto generation = WalFile::newest_generation(directory, volume);
    if (!generation) return std::unexpected(generation.error());
    const auto head = head_of(*pages_, pages_->newest());
    if (!head) return refuse(Refused::unknown_end, head.error());
    if (*generation <= head->value_or(StoreHead()).transactions) return {};
    return refuse(Refused::old_copy, "data.mdb is an old copy: its write-ahead log has later votes");
  }

  const auto log = Wal::replay(directory, **manifest, OpenMode::read_only, volume);
  const auto ended = log ? log->check_end() : std::unexpected(log.error());
  if (!ended) return ended.error().store_is_sound ? ended : refuse(Refused::unknown_end, ended.error().message);
  if (log->has_flipped_bit()) check_.fault = "a bit of its write-ahead log has flipped";
  newer_ = log->memtable();
  return {};
}

// A damaged key may have any value, so only intact records say where the newer ones belong.
Remains RawStore::remains() const {
  return [this](Table table, const RecordVisitor& visit) {
    auto next = newer_.lower_bound(ByTableAndKey::Key(table, ""));
    const auto has_next = [&] { return next != newer_.end() && (*next)->table == table; };
    const auto visit_next = [&] {
      if (const Record& record = **next++; record.value) visit(record.key, *record.value);
    };
    lmdb::walk_table(*pages_, pages_->newest(), table, {}, [&](ByteView key, ByteView sealed) {
      const auto precedes = [&] { return has_next() && as_text((*next)->key) <= as_text(key); };
      if (precedes() && unseal_value(table, key, sealed)) {
        while (precedes()) visit_next();
      }
      // Memory knows every promise. So an intact one that it lacks was erased, and a lost write has left it here.
      const ByTableAndKey::Key name(table, as_text(key));
      const bool is_stale =
          large_ && holds_promises(table) && !large_->contains(name) && unseal_value(table, key, sealed);
      return newer_.contains(name) || is_stale || visit(key, sealed);
    });
    while (has_next()) visit_next();
  };
}

}  // namespace breakwater
