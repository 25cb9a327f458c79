#include "replica/repair/store_guard.hpp"

#include <fmt/format.h>

#include "core/mutant.hpp"
#include "replica/repair/rebuild.hpp"
#include "store/files/durable_file.hpp"
#include "store/lmdb/relink.hpp"
#include "store/lmdb/tree_walker.hpp"

namespace breakwater {

namespace {

std::string damage_report(const std::filesystem::path& directory, const FileCheck& check) {
  const std::vector<std::string> problems = check.problems();
  std::string line = fmt::format("{} is damaged: {}", directory.string(), problems.front());
  if (problems.size() > 1) line += fmt::format(" (and {} more)", problems.size() - 1);
  return line;
}

// The caller guarantees a verdict that is not Refused, and an LMDB without the damage. So a log that LMDB does not name
// is needless.
std::expected<std::unique_ptr<WalDisk>, StoreError> add_log(std::unique_ptr<LmdbDisk> lmdb, const Volume& volume) {
  const std::filesystem::path directory = lmdb->path();
  const auto manifest = lmdb->get(Table::meta, as_bytes(kWalManifestKey));
  if (manifest && !*manifest && ::unlink((directory / kWalFile).c_str()) == 0) {
    std::ignore = sync_directory(directory);
    volume.on_sync();
  }
  return WalDisk::open(std::move(lmdb), OpenMode::read_write, volume);
}

// Takes a store from its verdict to an LMDB without damage.
class StoreGuard {
 public:
  const std::filesystem::path& directory;
  AgreedTime now;
  const std::optional<FoundDamage>& found;
  const Volume& volume;
  std::vector<std::string> fixed = {};
  std::vector<Record> changes = {};  // the transaction that ends a rebuild in place

  std::expected<std::unique_ptr<LmdbDisk>, StoreError> open() {
    auto lmdb = LmdbDisk::open(directory, OpenMode::read_write, {}, std::bind_front(&StoreGuard::prepare, this));
    if (!lmdb || changes.empty()) return lmdb;
    if (const auto done = (*lmdb)->commit(changes); !done) return std::unexpected(done.error());
    volume.on_sync();
    return lmdb;
  }

 private:
  std::filesystem::path data() const { return directory / kDataFile; }
  std::string damage_of(const FileCheck& check) const { return found ? found->what : damage_report(directory, check); }

  std::expected<Inspection, StoreError> inspect() const {
    auto inspection = inspect_locked(data(), directory, volume, found);
    const Refused* const why = inspection ? std::get_if<Refused>(&inspection->verdict) : nullptr;
    return why == nullptr ? inspection : refusal(inspection->check, *why);
  }
  std::unexpected<StoreError> refusal(const FileCheck& check, Refused why) const {
    return std::unexpected(StoreError{fmt::format(
        "{}; {}. {}: 'breakwater doctor' says how to bring it back, as does docs/operate/trouble.md, 'A lost disk'",
        damage_of(check), describe(why), kLostPromise)});
  }

  // Runs under the store's lock, before LMDB opens the file.
  std::expected<void, StoreError> prepare() {
    constexpr std::uint64_t kSpareBytes = std::uint64_t{8} << 20;
    std::error_code ignored;
    std::filesystem::remove_all(directory / kRebuildDirectory, ignored);  // left by a crash
    auto inspection = inspect();
    if (!inspection) return std::unexpected(inspection.error());
    if (!inspection->is_damaged()) return {};

    if (volume.free_bytes(directory) >= std::get<Repairable>(inspection->verdict).bytes + kSpareBytes) {
      const auto copied = rebuild_by_copy(*inspection);
      std::filesystem::remove_all(directory / kRebuildDirectory, ignored);
      if (copied || !copied.error().no_space) return copied;
    }
    if (found) {  // what only the page cache has would stay damaged on the disk
      ::posix_fadvise(FileDescriptor(::open(data().c_str(), O_RDONLY | O_CLOEXEC)).get(), 0, 0, POSIX_FADV_DONTNEED);
      if (inspection = inspect(); !inspection) return std::unexpected(inspection.error());
    }
    return rebuild_in_place(*inspection);
  }

  std::expected<void, StoreError> rebuild_by_copy(const Inspection& inspection) {
    const std::filesystem::path fresh = directory / kRebuildDirectory / "store";
    if (auto written = write_copy(fresh); !written) {
      written.error().is_transient = true;
      return written;
    }
    const auto copy = inspect_locked(fresh / kDataFile, directory, volume);
    if (!copy) return std::unexpected(copy.error());
    if (copy->is_damaged()) return refusal(inspection.check, Refused::unreadable);

    // The marker of a failed write may name a transaction of the old file.
    if (last_good_transaction(directory)) std::ignore = ::truncate(write_failure_marker(directory).c_str(), 0);
    if (!rename_durably(fresh / kDataFile, data())) return std::unexpected(failed_call(data(), "replace it"));
    volume.on_sync();
    report(inspection, "all that verifies is now in a fresh file");
    return {};
  }

  std::expected<void, StoreError> write_copy(const std::filesystem::path& fresh) const {
    constexpr std::size_t kBytesPerTransaction = std::size_t{16} << 20;
    const auto store = RawStore::read(data(), directory, volume, found);
    const auto disk = store ? LmdbDisk::open(fresh, OpenMode::read_write) : std::unexpected(store.error());
    if (!disk) return std::unexpected(disk.error());
    std::expected<void, StoreError> written;
    std::vector<Record> waiting;
    std::size_t bytes = 0;
    const auto write = [&](Record record) {
      const bool is_last = is_head(record.table, record.key);
      bytes += record.key.size() + record.value->size();
      waiting.push_back(std::move(record));
      if (bytes < kBytesPerTransaction && !is_last) return;
      if (written) written = (*disk)->commit(waiting);
      waiting.clear();
      bytes = 0;
    };
    if (!store->refusal()) rebuild_store(store->remains(), write, now);  // the caller inspects the copy
    return written;
  }

  // The first step makes the pages safe for LMDB. The second is one transaction, from what they hold to the rebuild.
  std::expected<void, StoreError> rebuild_in_place(const Inspection& inspection) {
    const auto store = RawStore::read(data(), directory, volume, found);
    if (!store) return std::unexpected(store.error());
    const auto needs_room = std::unexpected(StoreError::transient(
        fmt::format("{}; its repair needs room for a copy, so free space on its disk", damage_of(inspection.check))));
    if (store->refusal() || !store->check().is_end_known || mutant(Mutant::repair_needs_copy)) return needs_room;
    if (!lmdb::relink(store->pages(), data())) return needs_room;
    volume.on_sync();

    const auto relinked = MappedFile::open(data());
    if (!relinked) return std::unexpected(failed_call(data(), "read"));
    if (check_file(relinked->bytes()).fault) return needs_room;
    const lmdb::PageFile pages = lmdb::PageFile::open(relinked->bytes()).value();
    std::map<ByTableAndKey::Key, ByteView> unwanted;
    for (std::size_t t = 0; t < kTableCount; ++t) {
      lmdb::walk_table(pages, pages.newest(), static_cast<Table>(t), {}, [&](ByteView key, ByteView value) {
        return unwanted.try_emplace({static_cast<Table>(t), as_text(key)}, value).second;
      });
    }
    const auto keep = [&](Record record) {
      const auto stored = unwanted.extract(ByTableAndKey::key_of(record));
      if (!stored || !std::ranges::equal(stored.mapped(), *record.value)) changes.push_back(std::move(record));
    };
    const Verdict verdict = rebuild_store(store->remains(), keep, now);
    if (const auto* const why = std::get_if<Refused>(&verdict)) return refusal(inspection.check, *why);
    for (const auto& [key, value] : unwanted) changes.push_back({key.first, to_bytes(key.second), std::nullopt});
    report(inspection, "without room for a copy, it was repaired in place");
    return {};
  }

  void report(const Inspection& inspection, std::string_view how) {
    fixed.push_back(fmt::format("{}; {}, and {}", damage_of(inspection.check), how,
                                std::get<Repairable>(inspection.verdict).describe()));
  }
};

}  // namespace

std::expected<std::unique_ptr<WalDisk>, StoreError> open_sound(const std::filesystem::path& directory,
                                                               const std::string& advice) {
  auto lmdb = LmdbDisk::open(directory, OpenMode::read_write, {}, [&]() -> std::expected<void, StoreError> {
    const auto inspection = inspect_locked(directory / kDataFile, directory);
    if (!inspection) return std::unexpected(inspection.error());
    if (std::holds_alternative<Sound>(inspection->verdict)) return {};
    return std::unexpected(StoreError{damage_report(directory, inspection->check) + advice});
  });
  if (!lmdb) return std::unexpected(lmdb.error());
  return add_log(std::move(*lmdb), {});
}

std::expected<TrustedStore, StoreError> open_trusted(const std::filesystem::path& directory,
                                                     const StoreIdentity& identity, AgreedTime now,
                                                     const std::optional<FoundDamage>& found, const Volume& volume) {
  StoreGuard guard{directory, now, found, volume};
  auto disk = guard.open().and_then([&](std::unique_ptr<LmdbDisk> lmdb) { return add_log(std::move(lmdb), volume); });
  if (!disk) return std::unexpected(std::move(disk.error()));
  auto store = Store::open(**disk, identity);
  if (!store) return std::unexpected(std::move(store.error()));
  TrustedStore trusted{std::move(*disk), *store, std::move(guard.fixed)};
  if (const auto& salvaged = trusted.disk->lmdb().salvaged()) {
    trusted.fixed.push_back(
        fmt::format("an earlier write or sync of the store failed: copied what the disk holds to a fresh file ({} MiB)",
                    salvaged->bytes >> 20));
  }
  if (auto read = trusted.disk->remember_promises(); !read) return std::unexpected(std::move(read.error()));
  if (auto started = trusted.disk->start_log(); !started) return std::unexpected(std::move(started.error()));
  if (!trusted.disk->has_log())
    trusted.fixed.emplace_back("the disk is too full for a write-ahead log, so votes are slower; free space on it");
  return trusted;
}

std::expected<Compacted, StoreError> compact_store(const std::filesystem::path& directory) {
  const std::filesystem::path data = directory / kDataFile, fresh = directory / kFreshDataFile;
  const std::uint64_t before = std::filesystem::file_size(data);
  const auto disk = open_sound(directory, "; 'breakwater store check' lists the damage");  // also takes the lock
  if (!disk) return std::unexpected(disk.error());
  const auto replace = [&]() -> std::expected<Compacted, StoreError> {
    if (auto copied = (*disk)->lmdb().copy_compacted_to(fresh); !copied) return std::unexpected(copied.error());
    const auto copy = inspect_locked(fresh, directory);
    if (!copy) return std::unexpected(copy.error());
    const Bytes sealed = (*disk)->get(Table::meta, head_key()).value_or(std::nullopt).value_or(Bytes());
    if (!copy->check.sound() || copy->check.content.head != unseal_head(sealed))
      return std::unexpected(StoreError{fmt::format("{} differs from the store; check the disk", fresh.string())});
    if (!rename_durably(fresh, data)) return std::unexpected(failed_call(data, "replace it"));
    return Compacted{before, std::filesystem::file_size(data)};
  };
  const auto compacted = replace();
  ::unlink(fresh.c_str());
  return compacted;
}

}  // namespace breakwater
